package tlsloop

import (
	"bytes"
	"errors"
	"net"
	"testing"
)

// bufferConn collects what is written to it. Its Read does not block.
type bufferConn struct {
	net.Conn
	data *bytes.Buffer
}

func (c bufferConn) Write(b []byte) (int, error) { return c.data.Write(b) }

func (c bufferConn) Read(b []byte) (int, error) {
	if c.data.Len() == 0 {
		return 0, ErrWouldBlock
	}
	return c.data.Read(b)
}

// This test fails if package tls renames its buffers.
func TestAppend_ReleasesOnlyEmptyBuffers(t *testing.T) {
	t.Run("short record", func(t *testing.T) { checkReleasesBuffers(t, []byte("pong")) })
	t.Run("long records", func(t *testing.T) { checkReleasesBuffers(t, bytes.Repeat([]byte("0123456789"), 5000)) })
}

func checkReleasesBuffers(t *testing.T, want []byte) {
	here, there := net.Pipe()
	defer here.Close()
	link := &PrefixConn{Conn: there}
	server, client := pair(t, here, link)
	var sent, arrived bytes.Buffer
	link.Conn = bufferConn{there, &sent}
	server.SetTransport(bufferConn{here, &arrived}, nil)
	if _, err := client.Write(want); err != nil {
		t.Fatal(err)
	}

	got, _ := server.Append(nil) // Releases the buffers of the handshake.
	for sent.Len() > 0 {
		arrived.Write(sent.Next(700)) // Records arrive in parts.
		var err error
		for err == nil {
			got, err = server.Append(got)
		}
		if !errors.Is(err, ErrWouldBlock) {
			t.Fatal(err)
		}
	}
	if !bytes.Equal(got, want) {
		t.Errorf("read %d bytes, want the %d that were sent", len(got), len(want))
	}
	for _, index := range [][]int{rawInputField, handField} {
		if size := fieldOf[bytes.Buffer](server.Conn, index).Cap(); size > 0 {
			t.Errorf("field %v keeps %d bytes", index, size)
		}
	}
}

func TestAppend_WithoutDataAllocatesNothing(t *testing.T) {
	here, there := net.Pipe()
	defer here.Close()
	server, _ := pair(t, here, there)
	server.SetTransport(bufferConn{here, new(bytes.Buffer)}, nil)
	b := make([]byte, 0, RecordBytes)
	if n := testing.AllocsPerRun(100, func() { _, _ = server.Append(b) }); n > 0 {
		t.Errorf("Append makes %v allocations", n)
	}
}
