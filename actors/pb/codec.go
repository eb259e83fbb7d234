package pb

import (
	"io"

	"google.golang.org/protobuf/proto"
)

// These functions implement vtprotobuf's methods for the messages of files without the option
// hot. Only generated code calls them. Inlining them into 1,400 messages would slow the build.

// ProtoSize returns the encoded size of m in bytes.
//
//go:noinline
func ProtoSize(m proto.Message) int { return proto.Size(m) }

// ProtoMarshal encodes m. It returns an error if a string field is not valid UTF-8.
//
//go:noinline
func ProtoMarshal(m proto.Message) ([]byte, error) { return proto.Marshal(m) }

// ProtoMarshalToEnd encodes m into the end of buf, and returns the number of bytes written. It
// returns io.ErrShortBuffer if m does not fit.
//
//go:noinline
func ProtoMarshalToEnd(m proto.Message, buf []byte) (int, error) {
	start := len(buf) - proto.Size(m)
	if start < 0 {
		return 0, io.ErrShortBuffer
	}
	encoded, err := proto.MarshalOptions{UseCachedSize: true}.MarshalAppend(buf[start:start:len(buf)], m)
	return len(encoded), err
}

// ProtoMerge decodes data into m, without resetting m first.
//
//go:noinline
func ProtoMerge(m proto.Message, data []byte) error {
	return proto.UnmarshalOptions{Merge: true}.Unmarshal(data, m)
}

// ProtoClone returns a deep copy of m. A nil pointer is cloned as a nil pointer of the same type.
//
//go:noinline
func ProtoClone(m proto.Message) proto.Message { return proto.Clone(m) }
