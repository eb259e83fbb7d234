package entity

import (
	"maps"
	"slices"

	"bytes"
	"google.golang.org/protobuf/proto"

	"google.golang.org/protobuf/reflect/protoregistry"

	"kith.example/actors/pb"
)

// This file exports internals for the tests outside the package.

const (
	MaxMemoryBytes  = maxMemoryBytes
	MaxRequestBytes = maxRequestBytes
	RequestBytes    = requestBytes
	MaxLoaded       = maxLoadedRequests
	MaxLists        = maxLists
	SegmentEvents   = segmentEvents
	ReplayReserve   = replayReserve
	NodeShard       = nodeShard
	ProgressRows    = progressRows
)

// A Header is the decoded header of an event row.
type Header struct {
	Class   pb.Class
	Number  uint32
	Ordinal uint64
	Prev    uint64
	At      int64
	By      uint32
	KeyID   uint64
	Answer  RowReply // the inline reply at the end of the row, or zero
}

// A RowReply is the inline reply of an event row.
type RowReply struct {
	Given   bool
	Word    uint64
	Request uint32
	Reply   string
}

func (h Header) internal() *header {
	return &header{h.Class, h.Number, h.Ordinal, h.Prev, h.At, h.By, h.KeyID}
}

// AppendEvent encodes an event row from a header and an encoded body.
func AppendEvent(seq uint64, h Header, body []byte) []byte {
	row, err := appendEvent(nil, seq, h.internal(), &pb.Unreadable{})
	if err != nil {
		panic(err)
	}
	row = append(row, body...)
	if a := h.Answer; a.Given {
		row = appendReplyTrailer(append(row, a.Reply...), len(a.Reply), a.Word, a.Request)
	}
	return row
}

// ParseEvent splits an event row into its header and body.
func ParseEvent(seq uint64, val []byte) (Header, []byte, error) {
	h, body, err := parseEvent(seq, val)
	a, given := parseInlineReply(val)
	return Header{h.class, h.number, h.ordinal, h.prev, h.at, h.by, h.keyID, RowReply{given, a.fingerprint, a.request, string(a.reply)}}, body, err
}

// HeaderOf is the header of an event that was read.
func HeaderOf(e *Event) Header {
	h := e.header
	return Header{h.class, h.number, h.ordinal, h.prev, h.at, h.by, h.keyID, RowReply{}}
}

// SetHeader gives an event the header that its row would have.
func (e *Event) SetHeader(h Header) { e.header = *h.internal() }

// EventTypes returns all event types.
func (r *Registry) EventTypes() (all []*EventType) {
	return slices.Collect(maps.Values(r.events.byNumber))
}

// New returns an empty body.
func (t *EventType) New() proto.Message { return t.body.New().Interface() }

// LogKey is the key of an event row.
func LogKey(r Ref, seq uint64) []byte { return logKey(nil, r, seq) }

// RowKey is the key of any row.
func RowKey(r Ref, table uint32, k Key) []byte { return rowKey(nil, r, table, k) }

// Range returns the key range of an entity's table.
func Range(r Ref, table uint32) (lower, upper []byte) {
	lower = rowKey(nil, r, table, nil)
	return lower, prefixEnd(lower)
}

// System returns the key range of a table that belongs to a shard.
func System(shard uint16, table uint32) (lower, upper []byte) {
	lower = systemPrefix(shard, table)
	return lower, prefixEnd(lower)
}

// Held returns the numbers of cached rows, pending rows, pending events and requests in m.
func (m *Memory) Held() (rows, pending, events, requests int) {
	return len(m.rows), len(m.pending), len(m.events), m.requests.count
}

// LogScanner returns a function that scans the events in view, merged with those that are now pending in m.
func (m *Memory) LogScanner(view Reader) func(reverse bool, yield func(key []byte) bool) {
	pending := map[string]*slot{}
	for _, e := range m.events {
		pending[string(logKey(nil, m.ref, e.seq))] = &slot{val: e.val}
	}
	lower, upper := Range(m.ref, logTable)
	return func(reverse bool, yield func(key []byte) bool) {
		mergeRows(view, lower, upper, reverse, pending, nil, func(key []byte, _ *slot) bool { return yield(key) })
	}
}

// RowBytes returns m's own estimate of the bytes that its rows and requests use.
func (m *Memory) RowBytes() (rows, requests int) {
	return m.bytes, m.requests.bytes() + m.requests.replies.bytes()
}

// CheckTypes checks tables and events as New does.
func CheckTypes(types *protoregistry.Types) (tables, events error) {
	_, events = newEventTypes(types)
	return checkTables(types, nil), events
}

// NewQueryView returns functions that read r through a query's cache.
func NewQueryView(r Reader) (get func(key []byte) (val []byte), scan func(lower, upper []byte) (keys, vals [][]byte)) {
	d := &queryCache{Reader: r}
	get = func(key []byte) []byte {
		if s := d.get(key); s != nil {
			return s.val
		}
		return nil
	}
	scan = func(lower, upper []byte) (keys, vals [][]byte) {
		d.scan(lower, upper, false, func(key []byte, s *slot) bool {
			keys, vals = append(keys, bytes.Clone(key)), append(vals, s.val)
			return true
		})
		return keys, vals
	}
	return get, scan
}
