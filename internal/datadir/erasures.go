package datadir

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

	"kith.example/actors/entity"
	"kith.example/storage/keyfile"
)

// ErasedFile is the name of the erasure list. Older backups still contain erased users, so the server
// reads the list at startup and erases them again before accepting connections. The list identifies users
// only by their numbers, which are hashes. It also lists deleted tenants.
//
// The data directory and the backup directory each hold a copy. The effective list is the union of all
// copies, so a lost or stale copy is harmless. Copies are always replaced atomically, at about 75 bytes per entry.
// The list is outside the store, because a restore rolls the store back.
const ErasedFile = "erased.txt"

// checksumWord starts a list's checksum line. That line comes first so that truncation cannot remove it. A
// list without a checksum is assumed to be edited by hand.
const checksumWord = "crc32 "

// An Erasure is an entry in the erasure list. It matches an account by its exact creation time. Comparing with
// the time of the erasure would spare an account that was created while the clock was ahead.
type Erasure struct {
	At        int64  // in Unix milliseconds
	User      uint64 // user number; zero if the whole tenant was deleted
	Tenant    string // the name of a configured tenant, or a StoredTenantName
	ClaimedAt int64  // identifies the account, in Unix milliseconds; zero if unknown
	Store     string // ID of the store and its backups; empty matches any store
}

func (e Erasure) String() string {
	at := time.UnixMilli(e.At).UTC().Format(time.RFC3339Nano)
	return strings.TrimSpace(fmt.Sprintln(at, e.User, e.Tenant, e.ClaimedAt, e.Store)) + "\n"
}

func (e Erasure) compare(o Erasure) int {
	return cmp.Or(cmp.Compare(e.At, o.At), cmp.Compare(e.User, o.User), cmp.Compare(e.Tenant, o.Tenant),
		cmp.Compare(e.ClaimedAt, o.ClaimedAt), cmp.Compare(e.Store, o.Store))
}

// StoredTenantName returns a stored tenant's name in the list, such as "#16777216". Its real name can be
// reused.
func StoredTenantName(t entity.Tenant) string { return fmt.Sprint("#", t) }

// StoredTenant returns the number of e's tenant, or false if it is not a stored tenant.
func (e Erasure) StoredTenant() (entity.Tenant, bool) {
	digits, ok := strings.CutPrefix(e.Tenant, "#")
	number, err := strconv.ParseUint(digits, 10, 32)
	return entity.Tenant(number), ok && err == nil && entity.Tenant(number).IsStored()
}

// DeletedTenant returns the tenant whose deletion e records, or false if e is about a user.
func (e Erasure) DeletedTenant() (entity.Tenant, bool) {
	t, ok := e.StoredTenant()
	return t, ok && e.User == 0
}

// AppliesTo reports whether e applies to the store with the given ID.
func (e Erasure) AppliesTo(store string) bool { return e.Store == "" || e.Store == store }

// IsReapplied reports whether e is a duplicate that resulted from reapplying earlier.
func (e Erasure) IsReapplied(earlier Erasure) bool {
	return e.User == earlier.User && e.Tenant == earlier.Tenant && earlier.AppliesTo(e.Store) && (e.ClaimedAt == 0 || e.ClaimedAt == earlier.ClaimedAt)
}

// ErasureListsIn returns the possible erasure list paths in dir and its default backup directory.
func ErasureListsIn(dir string) []string {
	return []string{filepath.Join(dir, ErasedFile), filepath.Join(dir, Backups, ErasedFile)}
}

// RestoreErased merges erasure lists into the data directory to. It reads the lists in the source
// directory and its parent, plus the files in more. found reports whether any list exists.
func RestoreErased(from, to string, more ...string) (found bool, err error) {
	named, err := filepath.Abs(from)
	if err != nil {
		return false, err
	}
	resolved, err := filepath.EvalSymlinks(named)
	if err != nil {
		return false, err
	}
	people, err := ReadErased(slices.Concat(
		more,
		ErasureListsIn(to),
		ErasureListsIn(resolved),
		ErasureListsIn(filepath.Dir(named)),
		ErasureListsIn(filepath.Dir(resolved)),
	)...)
	if err != nil || people == nil {
		return false, err
	}
	return true, WriteErased(filepath.Join(to, ErasedFile), FormatErased(people))
}

// ReadErased returns the union of the lists at paths, or nil if none of the files exist.
func ReadErased(paths ...string) (people []Erasure, err error) {
	read := map[string]bool{} // Copies are usually identical, so parse each distinct text once.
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
		more, err := ParseErased(string(text))
		if err != nil {
			return nil, fmt.Errorf("%s is damaged: %w; replace it with the latest copy from the data or backup directory, or "+
				"fix it and delete the checksum line", path, err)
		}
		people = append(more, people...)
	}
	return Deduplicate(people), nil
}

// Deduplicate sorts entries in place and removes duplicates.
func Deduplicate(people []Erasure) []Erasure {
	slices.SortFunc(people, Erasure.compare)
	return slices.Compact(people)
}

// ParseErased parses the text of a list, and verifies its checksum if it has one.
func ParseErased(text string) ([]Erasure, error) {
	if text == "" { // Even a list with no entries has a checksum line.
		return nil, errors.New("file is empty")
	}
	if strings.HasPrefix(text, checksumWord) {
		_, lines, _ := strings.Cut(text, "\n")
		if text != withChecksum(lines) {
			return nil, errors.New("checksum mismatch")
		}
		text = lines
	}
	people := []Erasure{}
	for line := range strings.Lines(text) {
		words := append(strings.Fields(line), "", "", "", "", "") // The last two fields are optional.
		at, timeErr := time.Parse(time.RFC3339Nano, words[0])
		user, userErr := strconv.ParseUint(words[1], 10, entity.NumberBits)
		claimedAt, claimErr := strconv.ParseInt(cmp.Or(words[3], "0"), 10, 64)
		if cmp.Or(timeErr, userErr, claimErr) != nil || words[2] == "" || words[5] != "" {
			return nil, fmt.Errorf("line %d must contain a timestamp, a user number and a tenant", len(people)+1)
		}
		people = append(people, Erasure{at.UnixMilli(), user, words[2], claimedAt, words[4]})
	}
	return people, nil
}

// FormatErased returns the text of a list, with its checksum.
func FormatErased(people []Erasure) string {
	var lines strings.Builder
	for _, e := range people {
		lines.WriteString(e.String())
	}
	return withChecksum(lines.String())
}

func withChecksum(lines string) string {
	return fmt.Sprintf("%s%08x\n%s", checksumWord, crc32.ChecksumIEEE([]byte(lines)), lines)
}

// WriteErased durably writes a copy of the list. It skips the write if the copy is up to date, because the
// disk may be read-only.
func WriteErased(path, text string) error {
	if old, err := os.ReadFile(path); err == nil && string(old) == text {
		return nil
	}
	if err := keyfile.Replace(path, []byte(text)); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}
