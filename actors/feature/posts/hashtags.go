package posts

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"unicode/utf16"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
)

const (
	// hashtag is the type of a text entity that covers a hashtag.
	hashtag = "hashtag"
	// maxHashtags bounds those of one post. Each is a row.
	maxHashtags = 10
	// maxSpellings is how many different marked words of a post are looked at.
	maxSpellings = 2 * maxHashtags
	// maxTagBytes is how much of a hashtag counts. Each mark of a post may cover its whole text, and to normalise that is slow.
	maxTagBytes = 128
	// untagBatch is the number of posts that one Step takes out of their lists.
	untagBatch = 20
)

var (
	tags   = entity.TableBy[pb.PostTagsKey]()
	tagged = entity.TableBy[pb.TaggedPostKey]()
)

// tagOf returns the number of a hashtag. It is a keyed hash, so that no key has words of a post.
func tagOf(v entity.Viewer, word string) uint64 {
	word = entity.Truncate(strings.TrimPrefix(word, "#"), maxTagBytes)
	var normal [2 * maxTagBytes]byte
	n, _, _ := norm.NFKC.Transform(normal[:], []byte(word), true) // One character can become eighteen. What does not fit does not count.
	word = cases.Fold().String(strings.TrimPrefix(string(normal[:n]), "#"))
	return binary.BigEndian.Uint64(v.KeyedHash("hashtag", fmt.Sprint(v.Self().ID), word))
}

// tagsIn returns the sorted numbers of the hashtags in a content. They are taken from the text, so that a post is only in lists that it shows.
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
			words, all = append(words, word), append(all, tagOf(v, word))
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// retag puts a post into the lists of the hashtags in its content, which may be nil, and takes it out of all others.
func retag(tx *entity.Tx, seq uint64, c *pb.Content) error {
	key, now := pb.PostTagsKey{Seq: seq}, tagsIn(tx, c)
	if len(now) > maxHashtags {
		return entity.Errorf(entity.TooLarge, "a post has at most %d hashtags", maxHashtags)
	}
	if len(now) == 0 && seq == tx.Head().Seq {
		return nil // A new post has no row to look for.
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
		if left--; left < 0 {
			tx.Continue(&pb.UntagPageRequest{From: key.Seq, Through: req.Through})
			break
		}
		if err := retag(tx, key.Seq, nil); err != nil {
			return nil, err
		}
	}
	return &pb.UntagPageResponse{}, nil
}

// check compares the lists of hashtags with the posts, and looks for settings without a post.
func check(v *entity.View, report func(sentence string)) {
	for key := range tagged.Scan(v, nil) {
		if row, _ := tags.Get(v, pb.PostTagsKey{Seq: key.Seq}); !slices.Contains(row.GetTags(), key.Tag) {
			report(fmt.Sprintf("post %d is in the list of a hashtag that it does not have", key.Seq))
		}
	}
	for key := range conversation.PostSettings.Scan(v, nil) {
		if !conversation.MessageExists(v, key.Seq) {
			report(fmt.Sprintf("there are settings of post %d, which does not exist", key.Seq))
		}
	}
}
