package replica

import (
	"bytes"
	"fmt"
	"log/slog"
	"reflect"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/storage"
	"kith.example/storage/kv"
)

// messageSent is the event number of MessageSent, which never changes.
const messageSent = 0x10

// ownRouter is the router ID of the node that reads entries in these tests.
const ownRouter = 5

func allFeatures(t testing.TB) *entity.Registry {
	registry, err := entity.New(feature.All...)
	if err != nil {
		t.Fatal(err)
	}
	return registry
}

// entryOfMessages returns an entry with messages to a group of 20 members. A third of the messages came through
// ownRouter.
func entryOfMessages(t testing.TB, registry *entity.Registry, first, count uint64) *Entry {
	body, err := (&pb.MessageSent{Content: pb.TextContent(strings.Repeat("word ", 20))}).MarshalVT()
	if err != nil {
		t.Fatal(err)
	}
	e := &Entry{Results: host.CommitResults{Revision: first, Written: []uint64{9}}}
	audience := &entity.Audience{Users: make([]uint64, 20)}
	for seq := first; seq < first+count; seq++ {
		// Marshaling this message cannot fail.
		text, _ := (&pb.PeerEvent{
			Of:   &pb.PeerRef{Tenant: 1, Kind: pb.Kind_CONVERSATION, Id: 9},
			Type: messageSent,
			Seq:  seq,
			Body: body,
		}).MarshalVT()
		event, err := registry.UnmarshalEvent(text)
		if err != nil || event.Body == nil {
			t.Fatalf("the event is %+v (%v), want a message", event, err)
		}
		event.Audience = audience
		e.Writes = append(e.Writes, entity.Write{Key: fmt.Appendf(nil, "%024d", seq), Val: body})
		e.Results.Calls = append(e.Results.Calls, host.CallResult{
			ID: host.CallID{Router: ownRouter + seq%3, Number: seq}, Result: entity.Result{Reply: &pb.SendResponse{Seq: seq}}, Events: []*entity.Event{event},
		})
	}
	return e
}

func encoded(t testing.TB, e *Entry) []byte {
	data, err := e.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return data
}

var everyKindOfWrite = []entity.Write{
	{Key: []byte("put"), Val: []byte("value")}, {Key: []byte("empty"), Val: []byte{}}, {Key: []byte("deleted")}, {Key: []byte("from"), End: []byte("to")},
}

func TestEntry_RoundTripsEveryKindOfWrite(t *testing.T) {
	data := kv.AppendWrites(nil, everyKindOfWrite)
	if got, err := kv.DecodeWrites(data); err != nil || !reflect.DeepEqual(got, everyKindOfWrite) {
		t.Errorf("the writes are %#v (%v), want %#v", got, err, everyKindOfWrite)
	}
	if got, err := kv.DecodeWrites(data[:len(data)-1]); err == nil {
		t.Errorf("without the last byte the writes are %v, want an error", got)
	}
}

// Every entry that a node can decode must survive being encoded again without changes.
func FuzzEntry(f *testing.F) {
	registry := allFeatures(f)
	f.Add(encoded(f, entryOfMessages(f, registry, 1, 3)))
	f.Add(encoded(f, &Entry{Writes: everyKindOfWrite, Compare: []uint32{1}}))
	f.Add(encoded(f, &Entry{Membership: &membership.State{Cluster: 1, Members: []membership.Member{{ID: 1, Name: "a", Voter: true}}}}))
	f.Add(encoded(f, &Entry{
		Results: host.CommitResults{
			Calls: []host.CallResult{
				{ID: host.CallID{Router: ownRouter}, Result: entity.Result{Err: entity.ErrServerOverloaded}},
			},
		},
	}))
	f.Fuzz(func(t *testing.T, data []byte) {
		first, err := DecodeEntry(data, registry, ownRouter)
		if err != nil {
			return
		}
		written := encoded(t, first)
		second, err := DecodeEntry(written, registry, ownRouter)
		if err != nil {
			t.Fatalf("%x was written as %x, which cannot be read: %v", data, written, err)
		}
		if !reflect.DeepEqual(second.Writes, first.Writes) || !bytes.Equal(encoded(t, second), written) {
			t.Errorf("%x was read as %+v, and then as %+v", data, first, second)
		}
	})
}

// BenchmarkEntry measures the cost of replicating a batch of messages, on the leader and on a follower. Files are kept
// in memory.
func BenchmarkEntry(b *testing.B) {
	registry := allFeatures(b)
	for _, count := range []uint64{1, 200} {
		b.Run(fmt.Sprintf("encode/%d", count), func(b *testing.B) {
			e := entryOfMessages(b, registry, 1, count)
			for b.ReportAllocs(); b.Loop(); {
				encoded(b, e)
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/float64(count), "ns/message")
			b.ReportMetric(float64(len(encoded(b, e)))/float64(count), "bytes/message")
		})
		b.Run(fmt.Sprintf("apply/%d", count), func(b *testing.B) {
			log := slog.New(slog.DiscardHandler)
			db, err := storage.Open(storage.Config{FS: vfs.NewMem(), Dir: "db", Logger: log})
			if err != nil {
				b.Fatal(err)
			}
			defer db.Close()
			m := &StateMachine{DB: db, RouterID: ownRouter, Replica: &host.Replica{Config: host.Config{Registry: registry}}, OnApplied: func(uint64, *Entry) {}}
			from := raft.Entry{Data: encoded(b, entryOfMessages(b, registry, 1, count))}
			for b.ReportAllocs(); b.Loop(); from.Index++ {
				if err := m.Apply(from); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/float64(count), "ns/message")
		})
	}
}
