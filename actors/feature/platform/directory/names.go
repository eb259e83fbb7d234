package directory

import (
	"crypto/sha256"
	"encoding/binary"
	"hash/crc32"
	"slices"
	"unicode/utf8"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/text"
	"kith.example/actors/user"
)

// The name index has a posting for every prefix of every word in a name. The postings of a prefix are sorted like the
// results, so a page costs the same for a rare prefix as for a common one. An index of whole words would have a sixth of
// the rows, but a search would have to read and sort all matches.
//
// A prefix is stored as a keyed hash, because the store copies keys into its own metadata. The index is part of the
// replicated store: the message index is local to a node and organized by log, so a search would ask every replica set.
// One entity is enough, because names rarely change.

const (
	// nameFormat must be raised when the hashing or the choice of prefixes changes.
	nameFormat = 1
	// maxPrefixChars limits an indexed prefix. Longer query words are looked up by their beginning.
	maxPrefixChars = 16
	// maxPrefixes limits a user's postings in one list, so that replacing both lists fits the lowest step_writes. It covers
	// 240 letters, or 120 characters of a script without spaces. Later words are not indexed.
	maxPrefixes = 240
	// directoryBit is set in the prefixes of the directory's list, and clear in those of the members' list.
	directoryBit = 1
)

const (
	directoryList = pb.FindInNameIndexRequest_DIRECTORY
	membersList   = pb.FindInNameIndexRequest_MEMBERS
)

var (
	postings    = entity.TableBy[pb.NamePostingKey]()
	nameEntries = entity.TableBy[pb.NameIndexEntryKey]()
)

// nameIndexVersion identifies the hashing and the text analysis. An index of another version is rebuilt.
func nameIndexVersion() uint32 {
	return crc32.Update(nameFormat, crc32.IEEETable, []byte(text.Fingerprint))
}

func onProfileChanged(tx *entity.Tx, _ *pb.ProfileChanged) error {
	indexName(tx)
	return nil
}

// indexName sends this user's prefixes to the index, if they have a profile.
func indexName(tx *entity.Tx) {
	profile, ok := user.Profiles.Get(tx)
	if !ok {
		return
	}
	hasher := newPrefixHasher(tx)
	name := profile.FirstName + " " + profile.LastName
	entry := &pb.NameIndexEntry{Prefixes: hasher.all(nil, membersList, profile.Username+" "+name)}
	if profile.FirstName != "" && createdAt(tx) != 0 {
		entry.CreatedAt = createdAt(tx)
		everyone := []uint32{hasher.of(directoryList, nil)}
		entry.Prefixes = append(entry.Prefixes, hasher.all(everyone, directoryList, name)...)
	}
	tellNameIndex(tx, &pb.UpdateNameIndexRequest{Number: tx.Self().ID, Entry: entry})
}

func unindexName(tx *entity.Tx) { tellNameIndex(tx, &pb.UpdateNameIndexRequest{Number: tx.Self().ID}) }

// tellNameIndex omits the caller's ID, because a tell waits for the end of a rolling upgrade, and may outlast an erasure.
func tellNameIndex(tx *entity.Tx, req *pb.UpdateNameIndexRequest) {
	tenant := tx.Self().Tenant
	tx.As(entity.Caller{Tenant: tenant, Number: req.Number}, func() { tx.Tell(entity.Name(tenant, user.NameIndex), req) })
}

// updateNameIndex runs on the index.
func updateNameIndex(tx *entity.Tx, req *pb.UpdateNameIndexRequest) (*pb.NameIndexResponse, error) {
	startBuild(tx)
	key := pb.NameIndexEntryKey{Number: req.Number}
	old, had := nameEntries.Get(tx, key)
	before := postingsOf(req.Number, old)
	after := postingsOf(req.Number, req.Entry)
	if slices.Equal(before, after) {
		return &pb.NameIndexResponse{}, nil
	}
	for _, posting := range before {
		if !slices.Contains(after, posting) {
			postings.Delete(tx, posting)
		}
	}
	for _, posting := range after {
		if !slices.Contains(before, posting) {
			postings.Put(tx, posting, &pb.NamePosting{})
		}
	}
	if len(after) > 0 {
		nameEntries.Put(tx, key, req.Entry)
	} else if had {
		nameEntries.Delete(tx, key)
	}
	return &pb.NameIndexResponse{}, nil
}

func postingsOf(number uint64, entry *pb.NameIndexEntry) []pb.NamePostingKey {
	keys := make([]pb.NamePostingKey, len(entry.GetPrefixes()))
	for i, prefix := range entry.GetPrefixes() {
		keys[i] = pb.NamePostingKey{Prefix: prefix, Number: number}
		if prefix&directoryBit != 0 {
			keys[i].Created = uint64(entry.CreatedAt)
		}
	}
	return keys
}

// verifyNameIndex compares checksums, which saves a seek for each posting.
func verifyNameIndex(v *entity.View, report func(string)) {
	checksum := func(key pb.NamePostingKey) uint64 { return (uint64(key.Prefix) + 1) * (key.Created + key.Number) }
	var difference uint64
	for key, entry := range nameEntries.Scan(v, nil) {
		for _, posting := range postingsOf(key.Number, entry) {
			difference += checksum(posting)
		}
	}
	for posting := range postings.Scan(v, nil) {
		difference -= checksum(posting)
	}
	if difference != 0 {
		report("the name index's postings do not match its entries")
	}
}

// A prefixHasher holds the tenant's key for hashing prefixes.
type prefixHasher [sha256.Size]byte

func newPrefixHasher(v entity.Viewer) *prefixHasher {
	return (*prefixHasher)(v.KeyedHash("name prefix"))
}

// all appends the distinct prefixes of the words in name to hashes, up to a total of maxPrefixes.
func (h *prefixHasher) all(hashes []uint32, list pb.FindInNameIndexRequest_List, name string) []uint32 {
	var terms text.Terms
	terms.SplitAndJoin(name)
	for i := range terms.Len() {
		term := indexedPart(terms.At(i))
		for end := 1; end <= len(term) && len(hashes) < maxPrefixes; end++ {
			if end < len(term) && !utf8.RuneStart(term[end]) {
				continue
			}
			if hash := h.of(list, term[:end]); !slices.Contains(hashes, hash) {
				hashes = append(hashes, hash)
			}
		}
	}
	return hashes
}

// of returns the hash of a prefix in a list. A collision only adds candidates.
func (h *prefixHasher) of(list pb.FindInNameIndexRequest_List, prefix []byte) uint32 {
	sum := sha256.Sum256(slices.Concat(h[:], prefix))
	if list == directoryList {
		return binary.BigEndian.Uint32(sum[:]) | directoryBit
	}
	return binary.BigEndian.Uint32(sum[:]) &^ directoryBit
}

// indexedPart returns the first maxPrefixChars characters of a term.
func indexedPart(term []byte) []byte {
	end := 0
	for range maxPrefixChars {
		_, size := utf8.DecodeRune(term[end:])
		end += size
	}
	return term[:end]
}
