package device

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

// A rowHost has only a store.
type rowHost struct {
	Host
	rows     map[string][]byte
	sorted   []string // the keys, once the store is filled
	rowsRead int
}

func (h *rowHost) Now() time.Time { return time.Now() }

func (h *rowHost) Write(changes map[string][]byte) error {
	maps.Copy(h.rows, changes)
	return nil
}

func (h *rowHost) Read(prefix string) (map[string][]byte, error) {
	found := map[string][]byte{}
	for i, _ := slices.BinarySearch(h.sorted, prefix); i < len(h.sorted) && strings.HasPrefix(h.sorted[i], prefix); i++ {
		found[h.sorted[i]] = h.rows[h.sorted[i]]
	}
	h.rowsRead += len(found)
	return found, nil
}

func storeWith(t testing.TB, chats, messagesPerChat uint64) Config {
	host := &rowHost{rows: map[string][]byte{}}
	cfg := Config{Host: host, User: "ann"}
	d, err := Open(cfg)
	for id := uint64(1); err == nil && id <= chats; id++ {
		c := d.addChat(&Chat{ID: id, Members: []string{"ann", "bob"}, Name: "Saturday hike", Cursor: messagesPerChat, Seen: messagesPerChat, Acked: messagesPerChat})
		for seq := uint64(1); seq <= messagesPerChat; seq++ {
			data := fmt.Sprintf(`{"type":"message","id":"%d","content":{"text":{"text":"See you at the station at half past six"}}}`, seq)
			c.addPayload(&row{Seq: seq, By: "bob", Payload: data}, parsePayload([]byte(data)))
		}
		err = d.Finish()
	}
	if err != nil {
		t.Fatal(err)
	}
	host.sorted = slices.Sorted(maps.Keys(host.rows))
	return cfg
}

func TestOpen_ReadsNoMessages(t *testing.T) {
	rowsRead := func(messages uint64) int {
		cfg := storeWith(t, 3, messages)
		if d, err := Open(cfg); err != nil || d.Chat(3).LastMessage().GetSeq() != messages {
			t.Fatalf("Open with %d messages per chat: %v", messages, err)
		}
		return cfg.Host.(*rowHost).rowsRead
	}
	if few, many := rowsRead(1), rowsRead(300); few != many {
		t.Errorf("Open reads %d rows with 3 messages, and %d with 900", few, many)
	}
}

// StoreWith lets BenchmarkOpen, which imports the engine, fill a store.
var StoreWith = storeWith
