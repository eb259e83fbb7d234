package conversation

import (
	"iter"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// filterBlockSeqs is the size of the seq range for which a PostFilter loads post settings in one scan.
const filterBlockSeqs = 256

// PostFilter reports which posts or comments are hidden from the caller, without reading their
// content. Apply it before processing their text, or timing reveals hidden words. It
// evaluates the Reader's rules once per visibilityClass.
//
// A post that passes may still be revoked or deleted, so read it through the caller's ReadScope.
type PostFilter struct {
	reader   *Reader
	parent   *pb.PostAccessResponse // set only in a thread
	settings map[uint64]*pb.PostSettings
	loaded   map[uint64]bool // keyed by seq / filterBlockSeqs
	hidden   map[visibilityClass]bool
}

// visibilityClass holds all properties of a post that affect a Reader's decision.
type visibilityClass struct {
	author                          uint32
	kind                            pb.Readers_Kind
	chosen, covered, onWeb, expired bool
}

// NewPostFilter returns the PostFilter for the caller, in a conversation with posts or comments. In a
// thread, access is as for ThreadScope.
func NewPostFilter(v entity.Viewer, access *pb.PostAccessResponse) *PostFilter {
	s := &PostFilter{reader: NewReader(v, v.Caller()), settings: map[uint64]*pb.PostSettings{}, loaded: map[uint64]bool{}, hidden: map[visibilityClass]bool{}}
	if IsThread(v) && !v.Caller().IsTenant() {
		s.parent = access
		if access == nil || Of(v).GetDissolvedAt() != 0 {
			s.parent = ParentPostAccess(v, v.Caller().User)
		}
	}
	return s
}

// Hides reports whether the message at seq is hidden from the caller. author is the author's member
// number.
func (s *PostFilter) Hides(seq uint64, author uint32) bool {
	r := s.reader
	sort := s.classOf(seq, author)
	hidden, known := s.hidden[sort]
	if known && s.parent.GetWidened() == 0 || r.who.IsTenant() {
		return hidden
	}
	blank := &entity.Event{Seq: seq, By: name(r.v, author), Type: &entity.EventType{Class: pb.Class_HISTORY}, Body: &pb.MessageSent{System: author == 0}}
	if IsThread(r.v) {
		hidden = r.hidesComment(blank, s.parent)
	} else {
		hidden = !r.isSent(seq) && r.hidesPost(blank)
	}
	s.hidden[sort] = hidden
	return hidden
}

// PrefetchPostFilter prefetches the asks of PostFilter.Hides for messages, which yields a limited number of
// seqs with their authors' member numbers.
func PrefetchPostFilter(v *entity.View, access *pb.PostAccessResponse, messages iter.Seq2[uint64, uint32]) {
	var filter *PostFilter // Created lazily, because a single store does not prefetch.
	onePerClass := func(yield func(uint64, uint32) bool) {
		filter = NewPostFilter(v, access)
		seen := map[visibilityClass]bool{}
		for seq, author := range messages {
			class := filter.classOf(seq, author)
			if (!seen[class] || filter.parent.GetWidened() != 0) && !yield(seq, author) {
				return
			}
			seen[class] = true
		}
	}
	entity.Prefetch2(v, onePerClass, MaxScanWindow, func(seq uint64, author uint32) { filter.Hides(seq, author) })
}

// PrefetchPosts prefetches the caller's access to the posts among the span seqs below before.
func PrefetchPosts(v *entity.View, before, span uint64) {
	PrefetchPostFilter(v, nil, func(yield func(uint64, uint32) bool) {
		v.ScanRawMessages(before, func(seq uint64, author uint32, _ []byte) bool { return before-seq <= span && yield(seq, author) })
	})
}

// maxSkippedClasses limits the visibility classes that SkipHiddenPosts evaluates. Each may need asks.
const maxSkippedClasses = 200

// SkipHiddenPosts cheaply skips the hidden and revoked posts among the span seqs below before, because any
// member can publish thousands of them. It returns the seq of the first post that it did not skip, or 0 if
// there is none. found is false if it stopped at a limit. Call PrefetchPosts first.
func SkipHiddenPosts(v *entity.View, before, span uint64) (next uint64, found bool) {
	filter := NewPostFilter(v, nil)
	v.ScanRawMessages(before, func(seq uint64, author uint32, body []byte) bool {
		switch {
		case before-seq > span || len(filter.hidden) == maxSkippedClasses:
			next = seq
		case !filter.Hides(seq, author) && (!isRevokedBody(body) || hasDependents(v, seq)):
			next = seq
			found = true
		}
		return next == 0
	})
	return next, found
}

func isRevokedBody(body []byte) bool {
	var sent pb.MessageSent
	return sent.UnmarshalVT(body) == nil && sent.Revoked
}

func (s *PostFilter) classOf(seq uint64, author uint32) visibilityClass {
	v := s.reader.v
	me := s.reader.member
	if IsThread(v) {
		return visibilityClass{author: author}
	}
	if part := seq / filterBlockSeqs; !s.loaded[part] {
		s.loaded[part] = true
		for key, row := range PostSettings.ScanRange(v,
			pb.PostSettingsKey{Seq: part * filterBlockSeqs},
			pb.PostSettingsKey{Seq: (part + 1) * filterBlockSeqs}) {
			s.settings[key.Seq] = row
		}
	}
	row := s.settings[seq]
	return visibilityClass{
		author: author, kind: row.GetKind(), chosen: slices.Contains(row.GetChosen(), me.GetNumber()),
		covered: entity.ReadScope{Intervals: me.GetReadable()}.Covers(seq), onWeb: row.GetOnWeb(), expired: seq < Of(v).GetBegins(),
	}
}
