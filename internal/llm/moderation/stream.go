package moderation

import (
	"context"
	"errors"
	"slices"
	"unicode/utf8"
)

const (
	// heldChars is the number of trailing characters that are withheld until more text arrives, excluding
	// invisible characters and repeated spaces.
	heldChars = 200
	// patternBatchChars is the minimum batch size when patterns are configured. Batching saves CPU,
	// because each release runs all patterns over the whole buffer.
	patternBatchChars = 24
	// With a remote reviewer, the first batch is small so that the answer appears quickly. The batch size
	// then doubles up to maxBatchChars.
	firstBatchChars = 100
	maxBatchChars   = 800
)

// textStream is one text under review. Positions are byte offsets from its start.
type textStream struct {
	*Reviewer
	direction direction
	strict    bool
	release   func(string) error
	matcher   phraseMatcher
	batch     int // minimum number of characters to release at once

	released int    // number of bytes released so far
	held     []byte // unreleased text, not normalized
	starts   []int  // positions of the held characters that count toward heldChars
	before   rune   // last normalized character released
	last     rune   // last normalized character written
	verdict  Verdict
	err      error // once it is set, nothing more is released
}

func (r *Reviewer) begin(way direction, strict bool, release func(string) error) *textStream {
	p := &textStream{Reviewer: r, direction: way, strict: strict, release: release, batch: 1, before: ' ', last: ' '}
	p.matcher = phraseMatcher{root: &r.rules.words, found: p.found}
	if len(r.remotes) > 0 {
		p.batch = firstBatchChars
	} else if len(r.rules.patterns) > 0 {
		p.batch = patternBatchChars
	}
	return p
}

// write buffers text and scans it for forbidden phrases. It scans to the end of text even after a match,
// because signs of self-harm may follow.
func (s *textStream) write(text string) {
	if s.err != nil {
		return
	}
	var room [4]rune
	for i, written := range text {
		at := s.released + len(s.held) + i
		counts := false
		for _, r := range appendPlain(room[:0], written) {
			if r != ' ' || s.last != ' ' {
				s.matcher.read(r, at)
				s.last = r
				counts = true
			}
		}
		if counts {
			s.starts = append(s.starts, at)
		}
	}
	s.held = append(s.held, text...)
}

// advance reviews and releases the next batch, if enough text is buffered. It never releases text that is
// part of a partial match.
func (s *textStream) advance(ctx context.Context) {
	chars := len(s.starts) - heldChars
	for _, a := range s.matcher.open {
		if chars > 0 && a.from < s.starts[chars] {
			chars, _ = slices.BinarySearch(s.starts, a.from)
		}
	}
	if chars < s.batch {
		return
	}
	s.reviewAndRelease(ctx, s.starts[chars]-s.released)
	s.starts = s.starts[chars:]
	if len(s.remotes) > 0 {
		s.batch = min(2*s.batch, maxBatchChars)
	}
}

// end reviews and releases all remaining text.
func (s *textStream) end(ctx context.Context) {
	s.matcher.endWord()
	if s.err == nil && len(s.held) > 0 {
		s.reviewAndRelease(ctx, len(s.held))
	}
}

// reviewAndRelease reviews the whole buffer and, if it is approved, releases s.held[:bytes].
func (s *textStream) reviewAndRelease(ctx context.Context, bytes int) {
	if len(s.rules.patterns) > 0 {
		s.match(bytes)
	}
	if s.err == nil && len(s.remotes) > 0 {
		var v Verdict
		v, s.err = s.ask(ctx, remoteRequest{string(s.held), s.direction, s.strict})
		s.note(v)
	}
	if s.err == nil {
		s.err = s.release(string(s.held[:bytes]))
		s.held = s.held[bytes:]
		s.released = s.released + bytes
	}
}

// match records the pattern matches that start in s.held[:bytes]. Matches that start later may be
// incomplete, so they are left for the next batch.
func (s *textStream) match(bytes int) {
	first := appendPlainText(utf8.AppendRune(nil, s.before), s.held[:bytes])
	all := appendPlainText(first, s.held[bytes:])
	last, size := utf8.DecodeLastRune(first)
	for _, pattern := range s.rules.patterns {
		if at := pattern.FindIndex(all); at != nil && at[0] < len(first)-size {
			s.found([]*ruleAction{pattern.ruleAction})
		}
	}
	s.before = last
}

// appendPlainText normalizes written, collapses its spaces and appends it to plain, which must not be
// empty.
func appendPlainText(plain, written []byte) []byte {
	var room [4]rune
	for _, w := range string(written) {
		for _, r := range appendPlain(room[:0], w) {
			if r != ' ' || plain[len(plain)-1] != ' ' {
				plain = utf8.AppendRune(plain, r)
			}
		}
	}
	return plain
}

func (s *textStream) found(bans []*ruleAction) {
	for _, b := range bans {
		if (s.strict || !b.minorsOnly) && (b.only == "" || b.only == s.direction) {
			s.note(b.verdict)
		}
	}
}

func (s *textStream) note(v Verdict) {
	s.verdict = s.verdict.merge(v)
	if v.Blocked {
		s.err = errBlocked
	}
}

// failure returns s.err, or nil if the text was blocked. Blocking is reported through the verdict instead.
func (s *textStream) failure() error {
	if errors.Is(s.err, errBlocked) {
		return nil
	}
	return s.err
}
