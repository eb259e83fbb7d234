package conversation

import (
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
)

// sievedSeqs is for how many seqs a Sieve reads the settings at once.
const sievedSeqs = 256

// A Sieve says which posts or comments are hidden from the caller, by the rules of their Reader, without reading any. Use it before
// anything is done with their words, or the time that this takes betrays them (299). Of each sort of post it judges only one.
// What it lets through may still be revoked or deleted, so read that through the caller's Reach.
type Sieve struct {
	reader   *Reader
	above    *pb.PostStandingResponse // in a thread
	settings map[uint64]*pb.PostSettings
	loaded   map[uint64]bool // by seq / sievedSeqs
	judged   map[postSort]bool
}

// A postSort has all by which a Reader tells two posts apart.
type postSort struct {
	author                          uint32
	kind                            pb.Readers_Kind
	chosen, covered, onWeb, expired bool
}

// SieveOf returns the Sieve for the caller, in a conversation with posts or comments.
func SieveOf(v entity.Viewer) *Sieve {
	s := &Sieve{reader: ReaderOf(v, v.Caller()), settings: map[uint64]*pb.PostSettings{}, loaded: map[uint64]bool{}, judged: map[postSort]bool{}}
	if IsThread(v) && !v.Caller().IsTenant() {
		s.above = Above(v, v.Caller().User)
	}
	return s
}

// Sorts returns how many sorts it has judged.
func (s *Sieve) Sorts() int { return len(s.judged) }

// Hides reports whether the message at seq is hidden, whose author has some member number.
func (s *Sieve) Hides(seq uint64, author uint32) bool {
	r, sort := s.reader, s.sortOf(seq, author)
	hidden, known := s.judged[sort]
	if known && s.above.GetWidened() == 0 || r.who.IsTenant() {
		return hidden
	}
	blank := &entity.Event{Seq: seq, By: name(r.v, author), Type: &entity.EventType{Class: pb.Class_HISTORY}, Body: &pb.MessageSent{System: author == 0}}
	if IsThread(r.v) {
		hidden = r.hidesComment(blank, s.above)
	} else {
		hidden = !r.isSent(seq) && r.hidesPost(blank)
	}
	s.judged[sort] = hidden
	return hidden
}

func (s *Sieve) sortOf(seq uint64, author uint32) postSort {
	v, me := s.reader.v, s.reader.member
	if IsThread(v) {
		return postSort{author: author}
	}
	if part := seq / sievedSeqs; !s.loaded[part] {
		s.loaded[part] = true
		for key, row := range PostSettings.ScanRange(v, pb.PostSettingsKey{Seq: part * sievedSeqs}, pb.PostSettingsKey{Seq: (part + 1) * sievedSeqs}) {
			s.settings[key.Seq] = row
		}
	}
	row := s.settings[seq]
	return postSort{
		author: author, kind: row.GetKind(), chosen: slices.Contains(row.GetChosen(), me.GetNumber()),
		covered: entity.Reach{Intervals: me.GetReadable()}.Covers(seq), onWeb: row.GetOnWeb(), expired: seq < Of(v).GetBegins(),
	}
}
