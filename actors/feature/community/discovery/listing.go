package discovery

import (
	"encoding/binary"
	"fmt"
	"math/bits"
	"slices"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/text"
	"kith.example/geo"
)

const (
	// maxKeys limits a listing to about 100 words, so that replacing all its keys fits in the smallest
	// Step budget.
	maxKeys = 300
	// maxTimedKeys limits the keys of a meetup, which needs two index rows per key.
	maxTimedKeys = 240
	// maxQueryKeys limits the search terms that are looked up in the index. Additional terms only filter
	// the hits.
	maxQueryKeys = 4
	// maxTagBytes limits the tag in a request. It fits the longest tribe tag, 30 characters.
	maxTagBytes = 120
	// shownChars is the length to which descriptions are truncated in results.
	shownChars = 200
)

// listing is the current public information about a discoverable item.
type listing struct {
	kind    pb.DiscoveryItem_Kind
	holder  string // the owner's user ID
	host    string // for a meetup, the user ID of the tribe's owner
	members uint32
	name    string
	handle  string // the username of a public chat
	text    string
	tags    []string
	area    string
	minute  uint32 // for a meetup, the start of its next date in Unix minutes
}

// rankOf returns a sort rank, lowest first, that drops by one each time the member count quadruples.
// Mass-created listings without members therefore sort last.
func rankOf(members uint32) uint32 { return uint32(bits.LeadingZeros32(max(1, members)))/2 + 1 }

// keys returns the shard and index keys for l, which may be nil. All of a holder's listings share one
// shard, so that the shard can enforce the per-user limit.
func (l *listing) keys(v entity.Viewer) *pb.DirectoryKeys {
	if l == nil || !enabled.Of(v) {
		return &pb.DirectoryKeys{}
	}
	all := []uint64{}
	seen := map[string]bool{}
	most := maxKeys
	if l.minute != 0 {
		most = maxTimedKeys
	}
	add := func(sort, text string) {
		if len(all) < most && !seen[sort+text] {
			all = append(all, keyOf(v, l.kind, sort, text))
			seen[sort+text] = true
		}
	}
	add("holder", l.holder)
	add("all", "")
	for _, district := range districtsAround(l.area) {
		add("district", district.String())
	}
	for _, tag := range l.tags {
		add("tag", normalizeTag(tag))
	}
	var terms text.Terms
	for word := range strings.FieldsSeq(l.words()) { // Index in order, so that every spelling of the name fits within the limit.
		terms.SplitAndJoin(word)
		for i := 0; i < terms.Len() && len(all) < most; i++ {
			for _, begun := range prefixes(terms.At(i), terms.Unspaced(i)) {
				add("word", begun)
			}
		}
	}
	return &pb.DirectoryKeys{Keys: all, Shard: uint32(all[0]%directoryShards) + 1, Rank: rankOf(l.members), Minute: l.minute}
}

func (l *listing) words() string {
	return l.name + "\n" + l.handle + "\n" + strings.Join(l.tags, "\n") + "\n" + l.text
}

// keyOf returns the index key for text. It is a keyed hash, so that shards store no plaintext. While a listing exists,
// anyone who can read the store can still test words against it.
func keyOf(v entity.Viewer, kind pb.DiscoveryItem_Kind, sort, text string) uint64 {
	return binary.BigEndian.Uint64(v.KeyedHash("discovery", kind.String(), sort, text))
}

// districtsAround returns the district that contains area, followed by its neighbors. Indexing a listing
// under all of them lets a single lookup find results across district borders.
func districtsAround(area string) []geo.Area {
	if a, ok := geo.Parse(area); ok {
		return a.Parent(geo.Coarsest).WithNeighbours()
	}
	return nil
}

// normalizeTag returns the canonical form of tag for comparison.
func normalizeTag(tag string) (plain string) {
	var terms text.Terms
	terms.Split(tag)
	for i := range terms.Len() {
		plain += string(terms.At(i)) + " "
	}
	return plain
}

// prefixes returns the indexed prefixes of term, shortest first. A search looks up a word by its longest
// indexed prefix.
func prefixes(term []byte, unspaced bool) (all []string) {
	runes := []rune(string(term))
	for _, n := range [...]int{1, 2, 3, 5} {
		if n <= len(runes) && (n > 1 || unspaced || len(runes) == 1) {
			all = append(all, string(runes[:n]))
		}
	}
	return all
}

// has reports whether l matches every filter in req.
func (l *listing) has(req *pb.DiscoverRequest) bool {
	s, err := parseQuery(req)
	if err != nil {
		return false
	}
	_, has := s.phrases.Match(l.words())
	return has && (s.tag == "" || slices.ContainsFunc(l.tags, func(tag string) bool { return normalizeTag(tag) == s.tag })) &&
		(s.district == 0 || slices.Contains(districtsAround(l.area), s.district))
}

// shown returns a search result with the fields common to tribes and channels.
func (l *listing) shown() *pb.DiscoveryItem {
	found := &pb.DiscoveryItem{Kind: l.kind, Name: l.name, Username: l.handle, Description: l.text, Tags: l.tags, Area: l.area}
	if runes := []rune(l.text); len(runes) > shownChars {
		found.Description = string(runes[:shownChars-1]) + "…"
	}
	return found
}

// query is a validated search request.
type query struct {
	*pb.DiscoverRequest
	phrases  *text.Query
	tag      string
	district geo.Area
}

func parseQuery(req *pb.DiscoverRequest) (*query, error) {
	phrases, err := text.ParseQuery(req.GetWords(), text.MatchOptions{Prefix: true})
	if err != nil {
		return nil, err
	}
	if len(req.GetTag()) > maxTagBytes {
		return nil, entity.ErrFieldTooLarge.With("tag", maxTagBytes)
	}
	district, err := parseDistrict(req.GetDistrict())
	s := &query{req, phrases, normalizeTag(req.GetTag()), district}
	switch {
	case req.GetWords() != "" && len(phrases.Words()) == 0, req.GetTag() != "" && s.tag == "":
		return nil, errDiscoveryQueryEmpty
	case err != nil:
		return nil, err
	case pb.DiscoveryItem_Kind_name[int32(req.GetKind())] == "" || req.GetKind() == pb.DiscoveryItem_POST:
		return nil, entity.ErrFieldInvalid.With("kind", "must be TRIBE, CHANNEL, GROUP, MEETUP or PAGE")
	case req.GetKind() == pb.DiscoveryItem_PAGE && s.isEmpty():
		return nil, errPageSearchFilterRequired
	}
	return s, nil
}

// parseDistrict parses an H3 cell at district resolution. It returns 0 for an empty string.
func parseDistrict(cell string) (geo.Area, error) {
	district, isArea := geo.Parse(cell)
	if cell != "" && (!isArea || district.Res() != geo.Coarsest) {
		return 0, entity.ErrFieldInvalid.With("district", fmt.Sprintf("must be an H3 cell of resolution %d", geo.Coarsest))
	}
	return district, nil
}

func (s *query) isEmpty() bool { return s.GetWords() == "" && s.tag == "" && s.district == 0 }

// keys returns the index keys that a hit of the given kind must have, with the most selective first.
func (s *query) keys(v entity.Viewer, kind pb.DiscoveryItem_Kind) (all []uint64) {
	if s.district != 0 {
		all = append(all, keyOf(v, kind, "district", s.district.String()))
	}
	if s.tag != "" {
		all = append(all, keyOf(v, kind, "tag", s.tag))
	}
	words := s.phrases.Words()
	slices.SortStableFunc(words, func(a, b text.Word) int { return len(b.Term) - len(a.Term) })
	for _, word := range words[:min(len(words), maxQueryKeys)] {
		begun := prefixes(word.Term, false)
		all = append(all, keyOf(v, kind, "word", begun[len(begun)-1]))
	}
	if len(all) == 0 {
		all = append(all, keyOf(v, kind, "all", ""))
	}
	return all
}

var indexed = entity.TableBy[pb.DirectoryListingKey]()

// publishListing notifies the directory if the listing of an item in this entity has changed. A nil l
// removes the listing.
func publishListing(tx *entity.Tx, what *pb.DirectoryRef, l *listing) {
	key := pb.DirectoryListingKey{Post: what.Seq}
	keys := l.keys(tx)
	row := &pb.DirectoryListing{}
	if len(keys.Keys) > 0 {
		row = &pb.DirectoryListing{Shard: keys.Shard, Rank: keys.Rank, Digest: keyOf(tx, 0, "digest", fmt.Sprint(keys.Keys, keys.Minute))}
	}
	old, _ := indexed.Get(tx, key)
	if old.GetDigest() == row.Digest && old.GetRank() == row.Rank {
		return
	}
	for _, shard := range slices.Compact([]uint32{old.GetShard(), row.Shard}) {
		if shard != 0 {
			tx.Tell(entity.Name(tx.Self().Tenant, shardName(shard)), &pb.UpdateDirectoryRequest{Shard: shard, What: what})
		}
	}
	if len(keys.Keys) == 0 {
		indexed.Delete(tx, key)
	} else {
		indexed.Put(tx, key, row)
	}
}
