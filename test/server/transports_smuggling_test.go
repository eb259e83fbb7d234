package server_test

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"kith.example/gateway/socket"
	"kith.example/internal/server/servertest"
)

const headerEnd = "\r\n\r\n"

// smugglingAttacks turn an ordinary request into one that a reverse proxy may parse differently, which could hide a
// second request. Each attack replaces old with new.
var smugglingAttacks = []struct{ name, old, new string }{
	{"a first line that ends with a line feed alone", " HTTP/1.1\r\n", " HTTP/1.1\n"},
	{"a line feed alone before the first line", "GET ", "\nGET "},
	{"a header line that ends with a line feed alone", "Host: x\r\n", "Host: x\nA: b\r\n"},
	{"a header that ends with line feeds alone", "\r\n\r\n", "\n\n"},
	{"a carriage return in the first line", " HTTP/1.1\r\n", " HTTP/1.1\r\r\n"},
	{"two spaces in the first line", "GET ", "GET  "},
	{"a space in the target", " HTTP/1.1", " x HTTP/1.1"},
	{"a NUL in the target", " HTTP/1.1", "\x00 HTTP/1.1"},
	{"another version", "HTTP/1.1", "HTTP/1.2"},
	{"no version", " HTTP/1.1", ""},
	{"the version in lower case", "HTTP/1.1", "http/1.1"},

	{"no Host", "Host: x\r\n", ""},
	{"an empty Host", "Host: x", "Host:"},
	{"two Hosts", "Host: x", "Host: x\r\nHost: y"},
	{"two equal Hosts", "Host: x", "Host: x\r\nhOST: x"},
	{"a list of Hosts", "Host: x", "Host: x, y"},
	{"a Host with a path", "Host: x", "Host: x/y"},
	{"a Host with a user", "Host: x", "Host: a@x"},

	{"both lengths", headerEnd, "\r\nContent-Length: 5\r\nTransfer-Encoding: chunked" + headerEnd + "0" + headerEnd},
	{"both lengths, the other way round", headerEnd, "\r\nTransfer-Encoding: chunked\r\nContent-Length: 5" + headerEnd + "0" + headerEnd},
	{"two lengths", "Host: x", "Host: x\r\nContent-Length: 0\r\nContent-Length: 5"},
	{"two equal lengths", "Host: x", "Host: x\r\nContent-Length: 0\r\nContent-Length: 0"},
	{"a list of lengths", "Host: x", "Host: x\r\nContent-Length: 0, 0"},
	{"a length with a sign", "Host: x", "Host: x\r\nContent-Length: +0"},
	{"a negative length", "Host: x", "Host: x\r\nContent-Length: -1"},
	{"a length in hex", "Host: x", "Host: x\r\nContent-Length: 0x0"},
	{"a length of 2^64", "Host: x", "Host: x\r\nContent-Length: 18446744073709551616"},
	{"an empty length", "Host: x", "Host: x\r\nContent-Length:"},
	{"two codings", headerEnd, "\r\nTransfer-Encoding: chunked\r\nTransfer-Encoding: chunked" + headerEnd + "0" + headerEnd},
	{"a list of codings", headerEnd, "\r\nTransfer-Encoding: gzip, chunked" + headerEnd + "0" + headerEnd},
	{"identity", "Host: x", "Host: x\r\nTransfer-Encoding: identity"},
	{"identity and a length", "Host: x", "Host: x\r\nTransfer-Encoding: identity\r\nContent-Length: 0"},
	{"xchunked", headerEnd, "\r\nTransfer-Encoding: xchunked" + headerEnd + "0" + headerEnd},
	{"a control character before chunked", headerEnd, "\r\nTransfer-Encoding:\t\vchunked" + headerEnd + "0" + headerEnd},
	{"chunks in HTTP/1.0", "HTTP/1.1\r\n", "HTTP/1.0\r\nTransfer-Encoding: chunked\r\n"},

	{"a space before the colon", "Host: x", "Host: x\r\nContent-Length : 0"},
	{"a space before the name", "Host: x", "Host: x\r\n Content-Length: 0"},
	{"a line that goes on", "Host: x", "Host: x\r\nA: b\r\n c"},
	{"a name with a space", "Host: x", "Host: x\r\nA B: c"},
	{"a line without a colon", "Host: x", "Host: x\r\nA"},
	{"an empty name", "Host: x", "Host: x\r\n: a"},
	{"a NUL in a value", "Host: x", "Host: x\r\nA: b\x00c"},
	{"a carriage return in a value", "Host: x", "Host: x\r\nA: b\rContent-Length: 5"},
}

func TestTransports_RejectRequestSmuggling(t *testing.T) {
	t.Parallel()
	n := startWithDefaults(t)
	listeners := []struct {
		name, addr, request string
		want                int // the status of the ordinary request
	}{
		{"HTTP", n.Socket.Addr(socket.HTTP).String(), "GET / HTTP/1.1\r\nHost: x" + headerEnd, http.StatusOK},
		{"internal", n.InternalPort.Addr().String(), "GET /healthz HTTP/1.1\r\nHost: x" + headerEnd, http.StatusOK},
		{"WebSocket", n.Socket.Addr(socket.WebSocket).String(), "GET /connection/websocket HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n" +
			"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==" + headerEnd, http.StatusSwitchingProtocols},
	}
	for _, l := range listeners {
		t.Run(l.name, func(t *testing.T) {
			if got := responseStatuses(t, l.addr, l.request); len(got) != 1 || got[0] != l.want {
				t.Fatalf("an ordinary request is answered with %v, want %d", got, l.want)
			}
			for _, a := range smugglingAttacks {
				request := strings.Replace(l.request, a.old, a.new, 1)
				if request == l.request {
					t.Fatalf("%s: there is no %q in the request", a.name, a.old)
				}
				// A smuggled request would cause a second response or a different status.
				got := responseStatuses(t, l.addr, request+l.request)
				if len(got) != 1 || got[0] < 400 || got[0] >= 600 {
					t.Errorf("%s is answered with %v, want one refusal", a.name, got)
				}
			}
		})
	}
}

// responseStatuses sends request on a new connection and closes the write side. It returns the status of each response
// that arrives before the server closes the connection.
func responseStatuses(t *testing.T, addr, request string) (all []int) {
	t.Helper()
	c, err := net.Dial("tcp", addr)
	must(t, err)
	defer func() { _ = c.Close() }() // All responses have been read by then.
	must(t, c.SetDeadline(time.Now().Add(servertest.Timeout)))
	_, err = io.WriteString(c, request)
	must(t, err)
	must(t, c.(*net.TCPConn).CloseWrite())
	for b := bufio.NewReader(c); ; {
		resp, err := http.ReadResponse(b, nil)
		if err == io.ErrUnexpectedEOF {
			return all
		}
		must(t, err)
		all = append(all, resp.StatusCode)
		if resp.StatusCode == http.StatusSwitchingProtocols {
			return all
		}
		_, err = io.Copy(io.Discard, resp.Body)
		must(t, err)
	}
}
