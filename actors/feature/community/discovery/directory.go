package discovery

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// The directory is sharded by listing, not by word. An update therefore takes one tell, each shard can
// intersect keys locally, and a popular word creates no hot shard. A search queries all shards without
// blocking on any of them. The message search index cannot serve instead, because it is read by conversation.

const (
	// directoryShards cannot change without migrating the existing entries.
	directoryShards = 16
	// maxScanned limits the entries that a search scans per kind and shard.
	maxScanned = 64
	// rankShift is the bit offset of the rank in a sort position (Place). The lower bits hold the entry
	// number.
	rankShift = 56
	// minuteShift is the bit offset of the start minute in a time-ordered sort position. Only the low bits
	// of the entry number fit below it.
	minuteShift = 34
)

var maxListed = policy.NewInt("listed_per_person", 20, policy.Setting[int]{Unit: "listings", Min: 1, Max: 1000,
	About: "limits how many tribes, channels and meetups of each kind one user can have in public search, to discourage spam. Items over the limit still work, and are listed on their next change if there is room."})

var (
	entries = entity.TableBy[pb.DirectoryEntryKey]()
	keyed   = entity.TableBy[pb.KeyedEntryKey]()
)

// shardName returns a shard's entity name. The space prevents collisions with usernames.
func shardName(shard uint32) string { return fmt.Sprint("shard ", shard) }

// listsOf returns the index rows for entry, which may be nil. The rank-ordered rows come first, followed
// by a meetup's time-ordered rows.
func listsOf(key pb.DirectoryEntryKey, entry *pb.DirectoryEntry) (rows []pb.KeyedEntryKey) {
	for _, hash := range entry.GetKeys() {
		rows = append(rows, pb.KeyedEntryKey{Hash: hash, Place: uint64(entry.Rank)<<rankShift | key.Entry})
	}
	if entry.GetMinute() != 0 {
		for _, hash := range entry.Keys {
			rows = append(rows, pb.KeyedEntryKey{Hash: timed(hash), Place: uint64(entry.Minute)<<minuteShift | key.Entry%(1<<minuteShift)})
		}
	}
	return rows
}

// timed returns the hash under which a key's time-ordered list is stored.
func timed(hash uint64) uint64 { return ^hash }

func entryAt(place uint64) pb.DirectoryEntryKey {
	return pb.DirectoryEntryKey{Entry: place % (1 << rankShift)}
}

func updateDirectory(tx *entity.Tx, req *pb.UpdateDirectoryRequest) (*pb.UpdateDirectoryResponse, error) {
	what := req.GetWhat()
	var ask proto.Message = &pb.DirectoryKeysRequest{ConversationId: what.GetConversationId(), Seq: what.GetSeq()}
	if what.GetUser() != 0 {
		ask = &pb.PageDirectoryKeysRequest{User: what.User}
	}
	now, err := entity.Ask[*pb.DirectoryKeys](tx, ask)
	if err != nil {
		return nil, err
	}
	key := entryAt(keyOf(tx, 0, "entry", fmt.Sprint(what.ConversationId, what.Seq, what.User)))
	old, had := entries.Get(tx, key)
	if len(now.Keys) == 0 || now.Shard != req.Shard || !slices.Contains(old.GetKeys(), now.Keys[0]) && isFull(tx, now.Keys[0]) {
		now = &pb.DirectoryKeys{}
	}
	entry := &pb.DirectoryEntry{What: what, Rank: now.Rank, Keys: now.Keys, Minute: now.Minute}
	before, after := listsOf(key, old), listsOf(key, entry)
	for _, row := range before {
		if !slices.Contains(after, row) {
			keyed.Delete(tx, row)
		}
	}
	for i, row := range after {
		switch {
		case slices.Contains(before, row):
		case i < len(entry.Keys):
			keyed.Put(tx, row, &pb.KeyedEntry{})
		default:
			keyed.Put(tx, row, &pb.KeyedEntry{Entry: key.Entry})
		}
	}
	if len(now.Keys) > 0 {
		entries.Put(tx, key, entry)
	} else if had {
		entries.Delete(tx, key)
	}
	return &pb.UpdateDirectoryResponse{}, nil
}

// isFull reports whether holder has reached the listed_per_person limit.
func isFull(tx *entity.Tx, holder uint64) bool {
	left := maxListed.Of(tx)
	for range keyed.Scan(tx, pb.KeyedEntryByHash(holder)) {
		left--
		if left == 0 {
			return true
		}
	}
	return false
}

func scanDirectory(v *entity.View, req *pb.ScanDirectoryRequest) (*pb.ScanDirectoryResponse, error) {
	resp := &pb.ScanDirectoryResponse{}
	for _, all := range req.Any {
		if len(all.Keys) == 0 {
			continue
		}
		first := all.Keys[0]
		left := maxScanned
		wanted := req.Limit
		if req.ByTime {
			first = timed(first)
		}
		for key, row := range keyed.ScanAfter(v, pb.KeyedEntryByHash(first), pb.KeyedEntryKey{Hash: first, Place: req.After}) {
			entry, _ := entries.Get(v, entryAt(cmp.Or(row.Entry, key.Place)))
			if !slices.ContainsFunc(all.Keys, func(hash uint64) bool { return !slices.Contains(entry.GetKeys(), hash) }) {
				resp.Hits = append(resp.Hits, &pb.DirectoryHit{Place: key.Place, What: entry.What})
				wanted = wanted - 1
			}
			left--
			if left == 0 || wanted == 0 {
				resp.Through = min(key.Place, cmp.Or(resp.Through, math.MaxUint64))
				break
			}
		}
	}
	return resp, nil
}

// check verifies that a shard's index rows match its entries.
func check(v *entity.View, report func(sentence string)) {
	rows := 0
	for key, entry := range entries.Scan(v, nil) {
		for _, row := range listsOf(key, entry) {
			rows++
			if !keyed.Has(v, row) {
				report(fmt.Sprintf("directory entry %d is missing an index row", key.Entry))
			}
		}
	}
	if keyed.Count(v, nil) > rows {
		report("the directory has an index row without a matching entry")
	}
}
