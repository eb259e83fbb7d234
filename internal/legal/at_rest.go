package legal

import (
	"fmt"
	"sync"
)

// A Protection is a level of encryption at rest.
type Protection string

// The protection levels, from weakest to strongest.
const (
	NotEncrypted Protection = "none"
	KeyOnDisk    Protection = "key_on_disk"   // the data disk alone unlocks the keyring
	KeyElsewhere Protection = "key_elsewhere" // one key holder outside the data disk is required
	KeySplit     Protection = "key_split"     // several key holders are required
)

// AtRest describes how a server encrypts stored data.
type AtRest struct {
	Protection         Protection
	Threshold, Holders int  // Threshold of the Holders unlock the keyring
	PlaintextFiles     bool // some uploaded files predate the encryption
}

var atRestNotices = map[Protection]string{
	NotEncrypted: "This server doesn’t encrypt the data that it stores. Anyone with a copy of its files or backups can read them.",
	KeyOnDisk: "This server encrypts the data that it stores, and keeps the key on the same disk. This protects backups that are kept elsewhere, " +
		"but anyone with a copy of the whole disk can read it.",
	KeyElsewhere: "This server encrypts the data that it stores, and keeps the key separately. A copy of the data or a backup can’t be read without that key.",
	KeySplit: "This server encrypts the data that it stores, and splits the key into parts. " +
		"A copy of the data or a backup can’t be read without at least %d of the %d parts.",
}

const plaintextFilesNotice = "This doesn’t apply to some older files, which aren’t encrypted yet."

// translators caches the result of Translator by language, because notice runs for every request.
var translators sync.Map

// notice returns the privacy text's paragraph about encryption at rest.
func (a AtRest) notice(language string) string {
	translate, ok := translators.Load(language)
	if !ok {
		translate, _ = translators.LoadOrStore(language, Translator(language))
	}
	text := translate.(func(string) string)(atRestNotices[a.Protection])
	if a.Protection == KeySplit {
		text = fmt.Sprintf(text, a.Threshold, a.Holders)
	}
	if a.PlaintextFiles {
		text += " " + translate.(func(string) string)(plaintextFilesNotice)
	}
	return text
}
