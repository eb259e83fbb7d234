package entity

import (
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith/actors/pb"
	"kith/actors/policy"
)

// A ttlTable table is one whose rows are deleted after a time, without any code of their feature:
// because they say when they were written or when they end (at), or because that is in their keys
// (FOR_A_TIME).
type ttlTable struct {
	number uint32
	rows   protoreflect.MessageType
	at     protoreflect.FieldDescriptor // nil: the key begins with the hour
	ttl    *policy.Key                  // nil: at is the end
}

// ttlTables returns the limited tables of entities, by number. The kernel's own are swept
// elsewhere.
func ttlTables(tables map[uint32]protoreflect.MessageType) (all []ttlTable) {
	for _, number := range slices.Sorted(maps.Keys(tables)) {
		d := tables[number].Descriptor()
		t := tableOf(d)
		if number >= firstFeatureTable && (t.At != "" || t.Life == pb.Table_FOR_A_TIME) {
			all = append(all, ttlTable{number, tables[number], d.Fields().ByName(protoreflect.Name(t.At)), policy.KeyOf(t.Keep)})
		}
	}
	return all
}

// Hour returns the part HOUR for the key of a row that is written at a time.
func Hour(t time.Time) uint32 { return bucketOf(t) }

// RetentionHash returns a hash of the times in a policy for which entities keep their data.
func (r *Registry) RetentionHash(p *policy.Policy) uint64 {
	h := fnv.New64a()
	spans := []time.Duration{MessageTTL.Of(p), RecoveryWindow.Of(p), RequestWindow.Of(p)}
	for _, l := range r.ttlTables {
		if l.ttl != nil {
			spans = append(spans, l.ttl.Value(p).(time.Duration))
		}
	}
	for _, c := range r.policyHooks {
		spans = append(spans, c.key.Of(p))
	}
	for _, span := range spans {
		fmt.Fprintln(h, span)
	}
	return h.Sum64()
}

func (l *ttlTable) name() string { return string(l.rows.Descriptor().Name()) }

// expiresAt returns when a row is deleted, or zero if it stays.
func (l *ttlTable) expiresAt(tx *Tx, key Key, row proto.Message) time.Time {
	keep := time.Duration(0)
	if l.ttl != nil {
		keep = l.ttl.Value(tx.policy).(time.Duration)
	}
	if keep == policy.Unlimited {
		return time.Time{}
	}
	if l.at == nil {
		hour, _ := key.TakeU32()
		return bucketEnd(hour, keep)
	}
	at := row.ProtoReflect().Get(l.at).Int()
	if at == 0 {
		return time.Time{}
	}
	if l.ttl != nil && at <= tx.now.UnixMilli() { // It says when the row was written.
		at = tx.correctedTime(at)
	}
	return time.UnixMilli(at).Add(keep)
}

// firstExpiry returns when the first of the limited rows ends that this Step has written, or
// zero.
func (tx *Tx) firstExpiry() (first time.Time) {
	if len(tx.touched) == 0 {
		return first
	}
	for i := range tx.reg.ttlTables {
		l := &tx.reg.ttlTables[i]
		if !slices.Contains(tx.touched, l.number) {
			continue
		}
		start := tableKey(refKey(nil, tx.ref), l.number)
		for _, key := range tx.order {
			if s := tx.local[key]; s.val != nil && inRange(key, start, prefixEnd(start)) {
				first = earlier(first, l.expiresAt(tx, Key(key[len(start):]), s.msg))
			}
		}
	}
	return first
}

// sweepTTLTables deletes the limited rows that have ended. It returns when the next ones end, or
// zero.
func (tx *Tx) sweepTTLTables() (next time.Time) {
	for i := range tx.reg.ttlTables {
		l := &tx.reg.ttlTables[i]
		start := tableKey(refKey(nil, tx.ref), l.number)
		tx.scan(start, prefixEnd(start), false, func(key []byte, s *slot) bool {
			tx.charge(1)
			row := s.msg
			if row == nil {
				row = l.rows.New().Interface().(Message)
				if err := row.UnmarshalVT(s.val); err != nil {
					panic(storageFault{err})
				}
			}
			ends := l.expiresAt(tx, Key(key[len(start):]), row)
			if ends.IsZero() || ends.After(tx.now) {
				next = earlier(next, ends)
				return l.at != nil // The keys are in the order of their hours.
			}
			tx.put(l.number, key, &slot{})
			tx.countSwept(l.name())
			return len(tx.order) < maxSwept
		})
		if len(tx.order) >= maxSwept {
			return tx.now
		}
	}
	return next
}
