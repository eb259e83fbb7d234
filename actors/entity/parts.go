package entity

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"kith/actors/pb"
)

// A KeyPart is a part of a row's key, formatted for people.
type KeyPart struct{ Name, Value string }

// keyNames returns the names of the parts of a table's keys: those in its declaration, or
// their kinds.
func keyNames(t *pb.Table) []string {
	if len(t.Names) > 0 {
		return t.Names
	}
	names := make([]string, len(t.Key))
	for i, p := range t.Key {
		names[i] = strings.ToLower(p.String())
	}
	return names
}

// checkKey returns an error if a key is too short or too long for its table.
func checkKey(t *pb.Table, k Key) error {
	rest := k
	for i, p := range t.Key {
		n := partBytes(p, rest)
		if n < 0 {
			return fmt.Errorf("the key 0x%x ends before its %s does", []byte(k), keyNames(t)[i])
		}
		rest = rest[n:]
	}
	if len(rest) > 0 {
		return fmt.Errorf("the key 0x%x goes on for %d bytes after its last part", []byte(k), len(rest))
	}
	return nil
}

// seqIn returns the seq in a key that checkKey has accepted, or 0.
func seqIn(t *pb.Table, k Key) uint64 {
	for _, p := range t.Key {
		if p == pb.Table_SEQ {
			seq, _ := k.TakeU64()
			return seq
		}
		k = k[partBytes(p, k):]
	}
	return 0
}

// keyParts formats a key that checkKey has accepted.
func keyParts(t *pb.Table, k Key) []KeyPart {
	parts := make([]KeyPart, len(t.Key))
	for i, name := range keyNames(t) {
		n := partBytes(t.Key[i], k)
		parts[i], k = KeyPart{name, formatKeyPart(t.Key[i], k[:n])}, k[n:]
	}
	return parts
}

// rowName describes a row for people.
func rowName(d protoreflect.MessageDescriptor, k Key) string {
	var b strings.Builder
	b.WriteString("the row ")
	for _, p := range keyParts(tableOf(d), k) {
		fmt.Fprintf(&b, "%s=%s ", p.Name, p.Value)
	}
	return b.String() + "of the table " + string(d.Name())
}

// partBytes returns the length of the first part of a key, or -1 if the key is too short.
func partBytes(p pb.Table_Part, k Key) int {
	size := 8
	switch p {
	case pb.Table_REST:
		return len(k)
	case pb.Table_TEXT:
		if size = bytes.IndexByte(k, 0) + 1; size == 0 {
			return -1
		}
	case pb.Table_MEMBER, pb.Table_HOUR, pb.Table_SMALL:
		size = 4
	case pb.Table_ENTITY:
		size = 4 + 1 + 8 // Tenant, kind, number.
	}
	if len(k) < size {
		return -1
	}
	return size
}

// formatKeyPart formats a part.
func formatKeyPart(p pb.Table_Part, part Key) string {
	switch p {
	case pb.Table_REST:
		return hex.EncodeToString(part)
	case pb.Table_TEXT:
		return string(part[:len(part)-1])
	case pb.Table_ENTITY:
		e, _ := part.TakeEntity()
		return refOf(e).String()
	case pb.Table_HOUR:
		n, _ := part.TakeU32()
		return time.Unix(int64(n)*bucketHours*3600, 0).UTC().Format("2006-01-02T15h")
	case pb.Table_MEMBER, pb.Table_SMALL:
		n, _ := part.TakeU32()
		return strconv.FormatUint(uint64(n), 10)
	default:
		n, _ := part.TakeU64()
		return strconv.FormatUint(n, 10)
	}
}

// key returns the address as a part of a key.
func (r Ref) key() pb.Entity { return pb.Entity{Tenant: uint32(r.Tenant), Kind: r.Kind, Number: r.ID} }

func refOf(e pb.Entity) Ref { return Ref{Tenant(e.Tenant), e.Kind, e.Number} }
