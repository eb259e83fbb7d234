package entity

import (
	"slices"

	"google.golang.org/protobuf/proto"
)

// A HotMessage has vtprotobuf's generated methods, because its .proto file has the option hot. The
// functions in this file use them if they exist, and package proto otherwise.
type HotMessage interface {
	SizeVT() int
	MarshalVT() ([]byte, error)
	MarshalToSizedBufferVT([]byte) (int, error)
	UnmarshalVT([]byte) error
}

// Size returns the size of m's encoding in bytes.
func Size(m proto.Message) int {
	if hot, ok := m.(HotMessage); ok {
		return hot.SizeVT()
	}
	return proto.Size(m)
}

// Marshal encodes m. Unless m is a HotMessage, it returns an error if a string is not valid UTF-8.
func Marshal(m proto.Message) ([]byte, error) {
	if hot, ok := m.(HotMessage); ok {
		return hot.MarshalVT()
	}
	return proto.Marshal(m)
}

// Unmarshal decodes data into m. Unlike proto.Unmarshal, it does not reset m first.
func Unmarshal(data []byte, m proto.Message) error {
	if hot, ok := m.(HotMessage); ok {
		return hot.UnmarshalVT(data)
	}
	return proto.UnmarshalOptions{Merge: true}.Unmarshal(data, m)
}

// appendMessage encodes m directly onto the end of b.
func appendMessage(b []byte, m proto.Message) ([]byte, error) {
	hot, ok := m.(HotMessage)
	if !ok {
		return proto.MarshalOptions{}.MarshalAppend(b, m)
	}
	start := len(b)
	n := hot.SizeVT()
	b = slices.Grow(b, n)[:start+n]
	_, err := hot.MarshalToSizedBufferVT(b[start:])
	return b, err
}

// cloneOf returns a deep copy of m, whose type is M.
func cloneOf[M proto.Message](m proto.Message) proto.Message {
	if hot, ok := m.(interface{ CloneVT() M }); ok {
		return hot.CloneVT()
	}
	return proto.Clone(m)
}
