package cli

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"kith/actors/entity"
	"kith/gateway/keyfile"
)

// erasedFile is the list of erased people. Each backup from before their erasure still has them, so a
// server reads the list when it starts, and erases them again before it serves anybody. The list has
// only the numbers of users, which are hashes.
//
// One copy is in the data folder and one in the folder for backups. The list is what all copies have
// together, so each replaces the other if that is lost or old. A file is only ever replaced as a whole.
const erasedFile = "erased.txt"

// checksumWord begins the first line of a list. It is the first so that a file cannot lose it with its
// end. A list without that line was written by hand.
const checksumWord = "crc32 "

// An erased is a line of the list.
type erased struct {
	at        int64  // in Unix milliseconds
	user      uint64 // user number
	tenant    string
	claimedAt int64  // identifies the account, in Unix milliseconds; 0: unknown
	store     string // identifies a store with its backups; empty: any
}

func (e erased) String() string {
	at := time.UnixMilli(e.at).UTC().Format(time.RFC3339Nano)
	return strings.TrimSpace(fmt.Sprintln(at, e.user, e.tenant, e.claimedAt, e.store)) + "\n"
}

func (e erased) compare(o erased) int {
	return cmp.Or(cmp.Compare(e.at, o.at), cmp.Compare(e.user, o.user), cmp.Compare(e.tenant, o.tenant),
		cmp.Compare(e.claimedAt, o.claimedAt), cmp.Compare(e.store, o.store))
}

// of reports whether the line is about somebody in a store.
func (e erased) of(store string) bool { return e.store == "" || e.store == store }

// repeats reports whether the line is only the result of applying an earlier one.
func (e erased) repeats(earlier erased) bool {
	return e.user == earlier.user && e.tenant == earlier.tenant && earlier.of(e.store) && (e.claimedAt == 0 || e.claimedAt == earlier.claimedAt)
}

// listsIn returns where a folder may have lists: its own, and that of the default folder for backups.
func listsIn(dir string) []string {
	return []string{filepath.Join(dir, erasedFile), filepath.Join(dir, backupsFolder, erasedFile)}
}

// restoreErased adds the lists in and beside a backup or data folder to that of a new data folder.
// found is false if there is none.
func restoreErased(from, to string) (found bool, err error) {
	named, err := filepath.Abs(from)
	if err != nil {
		return false, err
	}
	resolved, err := filepath.EvalSymlinks(named)
	if err != nil {
		return false, err
	}
	people, err := readErased(slices.Concat(listsIn(to), listsIn(resolved), listsIn(filepath.Dir(named)), listsIn(filepath.Dir(resolved)))...)
	if err != nil || people == nil {
		return false, err
	}
	return true, writeErased(filepath.Join(to, erasedFile), formatErased(people))
}

// readErased returns each line of several lists once. It returns nil if all files are missing.
func readErased(paths ...string) (people []erased, err error) {
	read := map[string]bool{} // Copies are nearly always the same.
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if read[string(text)] {
			continue
		}
		read[string(text)] = true
		more, err := parseErased(string(text))
		if err != nil {
			return nil, fmt.Errorf("%s is damaged: %w; replace it with its latest copy (the data folder and the folder for backups "+
				"have one each), or correct it and delete the line with the checksum", path, err)
		}
		people = append(more, people...)
	}
	return eachOnce(people), nil
}

func eachOnce(people []erased) []erased {
	slices.SortFunc(people, erased.compare)
	return slices.Compact(people)
}

func parseErased(text string) ([]erased, error) {
	if text == "" { // Even a list of nobody has its checksum.
		return nil, errors.New("it is empty")
	}
	if strings.HasPrefix(text, checksumWord) {
		_, lines, _ := strings.Cut(text, "\n")
		if text != withChecksum(lines) {
			return nil, errors.New("its checksum is wrong")
		}
		text = lines
	}
	people := []erased{}
	for line := range strings.Lines(text) {
		words := append(strings.Fields(line), "", "", "", "", "") // The last two may be missing.
		at, timeErr := time.Parse(time.RFC3339Nano, words[0])
		user, userErr := strconv.ParseUint(words[1], 10, entity.NumberBits)
		claimedAt, claimErr := strconv.ParseInt(cmp.Or(words[3], "0"), 10, 64)
		if cmp.Or(timeErr, userErr, claimErr) != nil || words[2] == "" || words[5] != "" {
			return nil, fmt.Errorf("line %d must be a time, the number of a user and a tenant", len(people)+1)
		}
		people = append(people, erased{at.UnixMilli(), user, words[2], claimedAt, words[4]})
	}
	return people, nil
}

func formatErased(people []erased) string {
	var lines strings.Builder
	for _, e := range people {
		lines.WriteString(e.String())
	}
	return withChecksum(lines.String())
}

func withChecksum(lines string) string {
	return fmt.Sprintf("%s%08x\n%s", checksumWord, crc32.ChecksumIEEE([]byte(lines)), lines)
}

// writeErased makes a copy of the list durable. One that is up to date may be on a read-only disk.
func writeErased(path, text string) error {
	if old, err := os.ReadFile(path); err == nil && string(old) == text {
		return nil
	}
	if err := keyfile.Replace(path, []byte(text)); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}
