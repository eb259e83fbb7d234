package discovery

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// The directory is divided by what is listed, and not by words: a change is then one tell instead of one for each word, a shard
// can compare several keys itself, and no word makes a shard busy. A search reads all shards, and waits for none of them.

const (
	// directoryShards is their number. Entries would have to move if it changed.
	directoryShards = 16
	// maxScanned bounds the entries of one kind that a search looks at on one shard.
	maxScanned = 64
	// rankShift is where the rank begins in a place. The bits below it are the number of the entry.
	rankShift = 56
	// minuteShift is the same for the minute in a list by time. Only the end of that number fits below it.
	minuteShift = 34
)

var maxListed = policy.NewInt("listed_per_person", 20, policy.Setting[int]{Unit: "listings", Min: 1, Max: 1000,
	About: "bounds the tribes, the channels and the meetups of one person that strangers can find, each kind by itself. " +
		"Further ones work, and are listed if there is room when they next change. 20: more are usually advertising."})

var (
	entries = entity.TableBy[pb.DirectoryEntryKey]()
	keyed   = entity.TableBy[pb.KeyedEntryKey]()
)

// shardName has a space, which keeps it apart from usernames.
func shardName(shard uint32) string { return fmt.Sprint("shard ", shard) }

// listsOf returns the rows that put an entry, which may be nil, into its lists: first by rank, and then, for a meetup, by time.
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

// timed returns the hash of a key's list by time.
func timed(hash uint64) uint64 { return ^hash }

func entryAt(place uint64) pb.DirectoryEntryKey {
	return pb.DirectoryEntryKey{Entry: place % (1 << rankShift)}
}

func updateDirectory(tx *entity.Tx, req *pb.UpdateDirectoryRequest) (*pb.UpdateDirectoryResponse, error) {
	what := req.GetWhat()
	var ask entity.Message = &pb.DirectoryKeysRequest{ConversationId: what.GetConversationId(), Seq: what.GetSeq()}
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

// isFull reports whether a holder has as many entries as they may.
func isFull(tx *entity.Tx, holder uint64) bool {
	left := maxListed.Of(tx)
	for range keyed.Scan(tx, pb.KeyedEntryByHash(holder)) {
		if left--; left == 0 {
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
		first, left, wanted := all.Keys[0], maxScanned, req.Limit
		if req.ByTime {
			first = timed(first)
		}
		for key, row := range keyed.ScanAfter(v, pb.KeyedEntryByHash(first), pb.KeyedEntryKey{Hash: first, Place: req.After}) {
			entry, _ := entries.Get(v, entryAt(cmp.Or(row.Entry, key.Place)))
			if !slices.ContainsFunc(all.Keys, func(hash uint64) bool { return !slices.Contains(entry.GetKeys(), hash) }) {
				resp.Hits, wanted = append(resp.Hits, &pb.DirectoryHit{Place: key.Place, What: entry.What}), wanted-1
			}
			if left--; left == 0 || wanted == 0 {
				resp.Through = min(key.Place, cmp.Or(resp.Through, math.MaxUint64))
				break
			}
		}
	}
	return resp, nil
}

// check compares the lists of a shard with its entries.
func check(v *entity.View, report func(sentence string)) {
	rows := 0
	for key, entry := range entries.Scan(v, nil) {
		for _, row := range listsOf(key, entry) {
			if rows++; !keyed.Has(v, row) {
				report(fmt.Sprintf("entry %d of the directory is missing in a list", key.Entry))
			}
		}
	}
	if keyed.Count(v, nil) > rows {
		report("a list of the directory has an entry that does not belong there")
	}
}
