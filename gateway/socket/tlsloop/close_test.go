package tlsloop

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"kith.example/gateway/certs"
)

// pair returns both ends of a TLS connection on here and there.
func pair(t *testing.T, here, there net.Conn) (server *Conn, client *tls.Conn) {
	t.Helper()
	cert, key, err := certs.SelfSigned(time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	both, err := tls.X509KeyPair(cert, key)
	if err != nil {
		t.Fatal(err)
	}
	// Sending session tickets would block, because the client is not reading.
	server = Server(here, &tls.Config{Certificates: []tls.Certificate{both}, SessionTicketsDisabled: true})
	client = tls.Client(there, &tls.Config{InsecureSkipVerify: true})
	shaken := make(chan error, 1)
	go func() { shaken <- client.Handshake() }()
	if err := errors.Join(server.Handshake(), <-shaken); err != nil {
		t.Fatal(err)
	}
	return server, client
}

func TestClose_DoesNotBlock(t *testing.T) {
	for name, busy := range map[string]bool{"idle": false, "during a write": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				here, there := net.Pipe() // The pipe is unbuffered.
				server, _ := pair(t, here, there)
				written := make(chan error, 1)
				if busy {
					go func() { written <- server.CloseWrite() }()
					synctest.Wait()
				}
				began := time.Now()
				_ = server.Close() // The alert cannot be sent.
				if waited := time.Since(began); waited != 0 {
					t.Errorf("closing took %v", waited)
				}
				if busy {
					if err := <-written; !errors.Is(err, os.ErrDeadlineExceeded) {
						t.Errorf("the write returned %v, want a timeout", err)
					}
				}
				if n, err := there.Read(make([]byte, 1)); n != 0 || err != io.EOF {
					t.Errorf("the client reads %d bytes, %v; want EOF", n, err)
				}
			})
		})
	}
}

func TestClose_SendsAlert(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	there, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	here, err := ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	server, _ := pair(t, here, there)
	if err := errors.Join(server.Close(), ln.Close()); err != nil {
		t.Error(err)
	}
	const notify = 5 + 2 + 1 + 16 // Record header, alert, content type, and authentication tag.
	if b, err := io.ReadAll(there); err != nil || len(b) != notify {
		t.Errorf("the client reads %d bytes, %v; want %d", len(b), err, notify)
	}
}
