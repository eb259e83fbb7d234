package transport

import (
	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/entity"
)

// The codecs of the messages that several packages use.
var (
	// EmptyCodec is for a request or response without data.
	EmptyCodec = Codec[struct{}, *clusterpb.Empty]{
		Encode: func(struct{}) *clusterpb.Empty { return &clusterpb.Empty{} },
		Decode: func(*clusterpb.Empty) struct{} { return struct{}{} },
	}
	// BoolCodec is for the answer to a yes-or-no question.
	BoolCodec = Codec[bool, *clusterpb.Condition]{
		Encode: func(holds bool) *clusterpb.Condition { return &clusterpb.Condition{Holds: holds} },
		Decode: (*clusterpb.Condition).GetHolds,
	}
	// ShardCodec is for a shard's number, or a replica set's ID.
	ShardCodec = Codec[uint16, *clusterpb.Shard]{
		Encode: func(shard uint16) *clusterpb.Shard { return &clusterpb.Shard{Number: uint32(shard)} },
		Decode: func(m *clusterpb.Shard) uint16 { return uint16(m.Number) },
	}
	// TenantCodec is for a tenant's number.
	TenantCodec = Codec[entity.Tenant, *clusterpb.TenantNumber]{
		Encode: func(t entity.Tenant) *clusterpb.TenantNumber { return &clusterpb.TenantNumber{Number: uint32(t)} },
		Decode: func(m *clusterpb.TenantNumber) entity.Tenant { return entity.Tenant(m.Number) },
	}
	// JournalEntryCodec is for a reference to an event.
	JournalEntryCodec = Codec[entity.JournalEntry, *clusterpb.JournalEntry]{
		Encode: func(e entity.JournalEntry) *clusterpb.JournalEntry {
			return &clusterpb.JournalEntry{
				Ref:      e.Ref.Proto(),
				Seq:      e.Seq,
				Type:     e.Type,
				Imported: e.Imported,
			}
		},
		Decode: func(m *clusterpb.JournalEntry) entity.JournalEntry {
			return entity.JournalEntry{
				Ref:      entity.RefFromProto(m.Ref),
				Seq:      m.Seq,
				Type:     m.Type,
				Imported: m.Imported,
			}
		},
	}
)
