package tlsloop

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"testing"
)

func TestReadLimit_BoundsHandshake(t *testing.T) {
	here, there := net.Pipe()
	defer here.Close()
	go func() {
		defer there.Close()
		// The first record of a 64 KiB ClientHello.
		record := append([]byte{22, 3, 1, 0x10, 0, 1, 0, 0xFF, 0xFF}, make([]byte, 0x1000-4)...)
		for range 8 {
			_, _ = there.Write(record) // The server stops reading.
		}
	}()
	if err := Server(here, &tls.Config{}).Handshake(); !errors.Is(err, errNoData) {
		t.Errorf("the handshake ends with %v, want %v", err, errNoData)
	}
}

func TestReadLimit_ResetOnlyByData(t *testing.T) {
	const sent = 1 << 20
	here, there := net.Pipe()
	defer here.Close()
	server, client := pair(t, here, there)
	go func() {
		defer there.Close()
		_, _ = client.Write(make([]byte, sent)) // The reader notices a failure.
		// Go's TLS client cannot be made to send extra handshake messages. Send an incomplete record instead, which
		// also yields no application data.
		_, _ = there.Write(append([]byte{23, 3, 3, 0x41, 0}, make([]byte, 0x40FF)...))
	}()
	if n, err := io.CopyN(io.Discard, server, sent); err != nil {
		t.Fatalf("read %d bytes of full records: %v", n, err)
	}
	server.transport.readBudget -= RecordBytes // Simulate having read one record of a handshake message.
	if _, err := server.Read(make([]byte, 1)); !errors.Is(err, errNoData) {
		t.Errorf("the second record without data gives %v, want %v", err, errNoData)
	}
}
