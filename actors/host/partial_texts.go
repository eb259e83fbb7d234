package host

import (
	"strings"
	"sync"
	"time"
	"unicode/utf16"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
)

const (
	// maxPartialBytes limits the memory of a node's streamed messages. It fits 20,000 texts of 6 KiB on the leader, which
	// holds each twice. A text that does not fit is dropped, as if by a restart.
	maxPartialBytes = 256 << 20
	// partialOverhead is the approximate memory of an empty text.
	partialOverhead = 256
	// partialTTL removes a text whose AnswerEnded never came, such as in a deleted conversation. No stream lasts that long.
	partialTTL = time.Hour
)

// PartialTexts assembles streamed messages from their events. It implements entity.PartialTexts, and is safe for
// concurrent use.
type PartialTexts struct {
	memory *limiter.Pool

	mu      sync.Mutex // guards the fields below
	texts   map[partialKey]*partialText
	sweptAt int64 // Unix milliseconds
}

type partialKey struct {
	in entity.Ref
	id uint64
}

type partialText struct {
	entity.PartialText
	builder strings.Builder // holds Text
	lease   limiter.Lease
}

// NewPartialMemory returns the pool that limits a node's PartialTexts. limits may be nil.
func NewPartialMemory(limits *limiter.Limiter) *limiter.Pool {
	return limits.NewPool(limiter.Config{Name: "streamed_text_bytes", Capacity: maxPartialBytes})
}

// NewPartialTexts returns an empty PartialTexts that is charged to memory.
func NewPartialTexts(memory *limiter.Pool) *PartialTexts {
	return &PartialTexts{memory: memory, texts: map[partialKey]*partialText{}}
}

// Get implements entity.PartialTexts.
func (p *PartialTexts) Get(in entity.Ref, id uint64) entity.PartialText {
	p.mu.Lock()
	defer p.mu.Unlock()
	if t := p.texts[partialKey{in, id}]; t != nil {
		return t.PartialText
	}
	return entity.PartialText{}
}

// Apply appends the chunks among events, and drops the texts that they end. After a lost chunk, a text stops growing
// until a chunk repeats it from the start.
func (p *PartialTexts) Apply(events []*entity.Event) {
	for _, e := range events {
		switch body := e.Body.(type) {
		case *pb.AnswerChunk:
			p.mu.Lock()
			p.append(partialKey{e.Ref, body.Question}, body, e.At)
			p.mu.Unlock()
		case *pb.AnswerEnded:
			p.mu.Lock()
			p.drop(partialKey{e.Ref, body.Question})
			p.mu.Unlock()
		}
	}
}

// append adds a chunk that was sent at the given Unix millisecond. The caller holds mu.
func (p *PartialTexts) append(key partialKey, chunk *pb.AnswerChunk, at int64) {
	t := p.texts[key]
	if t == nil || t.Attempt != chunk.Attempt {
		p.drop(key)
		p.sweep(at)
		lease, err := p.memory.Take(limiter.Party{Tenant: key.in.Tenant}, partialOverhead)
		if err != nil {
			return
		}
		t = &partialText{PartialText: entity.PartialText{Attempt: chunk.Attempt, At: at}, lease: lease}
		p.texts[key] = t
	}
	more := chunk.Text
	switch {
	case chunk.Offset == t.Length:
		t.At = at
	case chunk.Offset == 0 && len(more) > len(t.Text):
		more = more[len(t.Text):]
	default:
		return
	}
	if more == "" {
		return
	}
	if t.lease.Resize(int64(partialOverhead+len(t.Text)+len(more))) != nil {
		p.drop(key)
		return
	}
	t.builder.WriteString(more)
	t.Text = t.builder.String()
	t.Entities = chunk.Entities
	for _, r := range more {
		t.Length += uint32(utf16.RuneLen(r))
	}
}

// drop forgets a text, if it exists. The caller holds mu.
func (p *PartialTexts) drop(key partialKey) {
	if t := p.texts[key]; t != nil {
		t.lease.Release()
		delete(p.texts, key)
	}
}

// sweep drops the texts that are older than partialTTL, at most once per partialTTL. The caller holds mu.
func (p *PartialTexts) sweep(now int64) {
	isOld := func(at int64) bool { return (time.Duration(now-at) * time.Millisecond).Abs() > partialTTL }
	if !isOld(p.sweptAt) {
		return
	}
	p.sweptAt = now
	for key, t := range p.texts {
		if isOld(t.At) {
			p.drop(key)
		}
	}
}

// snapshot returns a copy of all texts.
func (p *PartialTexts) snapshot() map[partialKey]entity.PartialText {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := make(map[partialKey]entity.PartialText, len(p.texts))
	for key, t := range p.texts {
		all[key] = t.PartialText
	}
	return all
}

// reset replaces all texts with copies of the given ones.
func (p *PartialTexts) reset(texts map[partialKey]entity.PartialText) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for key := range p.texts {
		p.drop(key)
	}
	for key, t := range texts {
		p.append(key, &pb.AnswerChunk{Attempt: t.Attempt, Text: t.Text, Entities: t.Entities}, t.At)
	}
}
