package posts

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"unicode/utf16"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	// hashtag is the text entity type for hashtags.
	hashtag = "hashtag"
	// maxHashtags limits the hashtags per post. Each one costs an index row.
	maxHashtags = 10
	// maxSpellings limits the distinct hashtag strings that are normalized per post.
	maxSpellings = 2 * maxHashtags
	// maxTagBytes is the length at which hashtags are truncated. Otherwise each entity could cover the
	// whole text, which is slow to normalize.
	maxTagBytes = 128
	// untagBatch limits the posts that one Step removes from the hashtag index.
	untagBatch = 20
)

var (
	tags   = entity.TableBy[pb.PostTagsKey]()
	tagged = entity.TableBy[pb.TaggedPostKey]()
)

// tagOf normalizes a hashtag and returns its keyed hash. Hashing keeps post text out of storage keys.
func tagOf(v entity.Viewer, word string) uint64 {
	word = entity.Truncate(strings.TrimPrefix(word, "#"), maxTagBytes)
	var normal [2 * maxTagBytes]byte
	n, _, _ := norm.NFKC.Transform(normal[:], []byte(word), true) // NFKC can expand one character to 18. Any overflow is dropped.
	word = cases.Fold().String(strings.TrimPrefix(string(normal[:n]), "#"))
	return binary.BigEndian.Uint64(v.KeyedHash("hashtag", fmt.Sprint(v.Self().ID), word))
}

// tagsIn returns the sorted hashes of the hashtags in c. They are read from the text itself, so a post
// cannot be indexed under a hashtag that it does not display.
func tagsIn(v entity.Viewer, c *pb.Content) (all []uint64) {
	var units []uint16
	var words []string
	text := conversation.TextOf(c)
	for _, e := range text.GetEntities() {
		if e.Type != hashtag {
			continue
		}
		if units == nil {
			units = utf16.Encode([]rune(text.Text))
		}
		word := string(utf16.Decode(units[e.Offset:][:min(e.Length, maxTagBytes+2)]))
		if len(words) < maxSpellings && !slices.Contains(words, word) {
			words = append(words, word)
			all = append(all, tagOf(v, word))
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// retag updates a post's hashtag index entries to match c. A nil c removes them all.
func retag(tx *entity.Tx, seq uint64, c *pb.Content) error {
	key := pb.PostTagsKey{Seq: seq}
	now := tagsIn(tx, c)
	if len(now) > maxHashtags {
		return errTooManyHashtags.With(maxHashtags)
	}
	if len(now) == 0 && seq == tx.Head().Seq {
		return nil // A new post has no old entries to remove.
	}
	old, _ := tags.Get(tx, key)
	if slices.Equal(old.GetTags(), now) {
		return nil
	}
	for _, tag := range old.GetTags() {
		tagged.Delete(tx, pb.TaggedPostKey{Tag: tag, Seq: seq})
	}
	for _, tag := range now {
		tagged.Put(tx, pb.TaggedPostKey{Tag: tag, Seq: seq}, &pb.TaggedPost{})
	}
	if len(now) == 0 {
		tags.Delete(tx, key)
	} else {
		tags.Put(tx, key, &pb.PostTags{Tags: now})
	}
	return nil
}

func untagPage(tx *entity.Tx, req *pb.UntagPageRequest) (*pb.UntagPageResponse, error) {
	left := untagBatch
	for key := range tags.ScanRange(tx, pb.PostTagsKey{Seq: req.From}, pb.PostTagsKey{Seq: req.Through + 1}) {
		left--
		if left < 0 {
			tx.Continue(&pb.UntagPageRequest{From: key.Seq, Through: req.Through})
			break
		}
		if err := retag(tx, key.Seq, nil); err != nil {
			return nil, err
		}
	}
	return &pb.UntagPageResponse{}, nil
}

// check verifies that the hashtag index matches the posts, and that no settings row is orphaned.
func check(v *entity.View, report func(sentence string)) {
	for key := range tagged.Scan(v, nil) {
		if row, _ := tags.Get(v, pb.PostTagsKey{Seq: key.Seq}); !slices.Contains(row.GetTags(), key.Tag) {
			report(fmt.Sprintf("post %d is indexed under a hashtag that it does not contain", key.Seq))
		}
	}
	for key := range conversation.PostSettings.Scan(v, nil) {
		if v.Event(key.Seq) == nil {
			report(fmt.Sprintf("settings exist for missing post %d", key.Seq))
		}
	}
}
