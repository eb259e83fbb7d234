package moderation

import (
	"context"
	"errors"
	"slices"
	"unicode/utf8"
)

const (
	// heldChars is how much of an answer waits for what follows. Characters that cannot be seen and repeated spaces do not count.
	heldChars = 200
	// Patterns read all that is held at each release, so with them at least patternBatchChars are released at once.
	patternBatchChars = 24
	// The first batch for a remote reviewer is small, so that an answer begins soon. Each is twice as large as the one before.
	firstBatchChars = 100
	maxBatchChars   = 800
)

// A passage is one text on its way through the review. Places in it are bytes from its beginning.
type passage struct {
	*Reviewer
	way     direction
	strict  bool
	release func(string) error
	speller speller
	batch   int // characters

	released int    // bytes
	held     []byte // as it was written
	starts   []int  // of the characters in held that count
	before   rune   // the last plain character that was released
	last     rune   // the last plain character that was taken
	verdict  Verdict
	err      error // once it is set, nothing more is released
}

func (r *Reviewer) begin(way direction, strict bool, release func(string) error) *passage {
	p := &passage{Reviewer: r, way: way, strict: strict, release: release, batch: 1, before: ' ', last: ' '}
	p.speller = speller{root: &r.book.words, found: p.found}
	if len(r.remotes) > 0 {
		p.batch = firstBatchChars
	} else if len(r.book.patterns) > 0 {
		p.batch = patternBatchChars
	}
	return p
}

// take adds to the text, and looks for words in it. It reads on after a block, because signs of self-harm may follow.
func (p *passage) take(text string) {
	if p.err != nil {
		return
	}
	var room [4]rune
	for i, written := range text {
		at, counts := p.released+len(p.held)+i, false
		for _, r := range appendPlain(room[:0], written) {
			if r != ' ' || p.last != ' ' {
				p.speller.read(r, at)
				p.last, counts = r, true
			}
		}
		if counts {
			p.starts = append(p.starts, at)
		}
	}
	p.held = append(p.held, text...)
}

// advance releases a batch, if there is one.
func (p *passage) advance(ctx context.Context) {
	chars := len(p.starts) - heldChars
	for _, a := range p.speller.open {
		if chars > 0 && a.from < p.starts[chars] {
			chars, _ = slices.BinarySearch(p.starts, a.from)
		}
	}
	if chars < p.batch {
		return
	}
	p.pass(ctx, p.starts[chars]-p.released)
	if p.starts = p.starts[chars:]; len(p.remotes) > 0 {
		p.batch = min(2*p.batch, maxBatchChars)
	}
}

// end releases the rest.
func (p *passage) end(ctx context.Context) {
	if p.speller.endWord(); p.err == nil && len(p.held) > 0 {
		p.pass(ctx, len(p.held))
	}
}

// pass reviews all that is held, and releases its first bytes.
func (p *passage) pass(ctx context.Context, bytes int) {
	if len(p.book.patterns) > 0 {
		p.match(bytes)
	}
	if p.err == nil && len(p.remotes) > 0 {
		var v Verdict
		v, p.err = p.ask(ctx, inquiry{string(p.held), p.way, p.strict})
		p.note(v)
	}
	if p.err == nil {
		p.err = p.release(string(p.held[:bytes]))
		p.held, p.released = p.held[bytes:], p.released+bytes
	}
}

// match looks for patterns that begin in the first bytes. Later ones are not judged yet, because their end may be missing.
func (p *passage) match(bytes int) {
	first := appendPlainText(utf8.AppendRune(nil, p.before), p.held[:bytes])
	all := appendPlainText(first, p.held[bytes:])
	last, size := utf8.DecodeLastRune(first)
	for _, pattern := range p.book.patterns {
		if at := pattern.FindIndex(all); at != nil && at[0] < len(first)-size {
			p.found([]*ban{pattern.ban})
		}
	}
	p.before = last
}

// appendPlainText continues a plain text that is not empty.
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

func (p *passage) found(bans []*ban) {
	for _, b := range bans {
		if (p.strict || !b.minorsOnly) && (b.only == "" || b.only == p.way) {
			p.note(b.verdict)
		}
	}
}

func (p *passage) note(v Verdict) {
	if p.verdict = p.verdict.with(v); v.Blocked {
		p.err = errBlocked
	}
}

// failure returns the error for the caller, to whom a block is none.
func (p *passage) failure() error {
	if errors.Is(p.err, errBlocked) {
		return nil
	}
	return p.err
}
