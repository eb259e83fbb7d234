package wire

import (
	"bytes"
	"encoding/hex"
	"net/netip"
	"strings"
	"testing"
)

// proxyHeader returns a PROXY protocol header. rest is the hex encoding of the bytes after the signature.
func proxyHeader(rest string) []byte {
	b, err := hex.DecodeString(strings.ReplaceAll("0d0a0d0a 000d0a51 5549540a"+rest, " ", ""))
	if err != nil {
		panic(err)
	}
	return b
}

const (
	fromV4 = "21 11 000c cb007105 0a000001 1267 1f40"
	fromV6 = "21 21 0024 20010db8000000000000000000000005 20010db8000000000000000000000001 1267 1f40"
)

func TestParseProxyHeader(t *testing.T) {
	cases := []struct {
		name   string
		rest   string
		client string // empty: the proxy opened the connection for itself
		fails  bool
	}{
		{"IPv4", fromV4, "203.0.113.5", false},
		{"IPv6", fromV6, "2001:db8::5", false},
		{"IPv4 in IPv6", "21 21 0024 00000000000000000000ffffcb007105 20010db8000000000000000000000001 1267 1f40", "203.0.113.5", false},
		{"with additional fields", "21 11 0010 cb007105 0a000001 1267 1f40 04 0001 00", "203.0.113.5", false},
		{"a health check", "20 00 0000", "", false},
		{"a health check, with addresses", "20 11 000c cb007105 0a000001 1267 1f40", "", false},
		{"version 1 in binary form", "11 11 000c cb007105 0a000001 1267 1f40", "", true},
		{"another command", "22 11 000c cb007105 0a000001 1267 1f40", "", true},
		{"UDP", "21 12 000c cb007105 0a000001 1267 1f40", "", true},
		{"a Unix socket", "21 31 00d8" + strings.Repeat("00", 216), "", true},
		{"no family", "21 00 0000", "", true},
		{"half an address", "21 11 0006 cb007105 0a00", "", true},
		{"too much", "21 11 ffff", "", true},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			b := proxyHeader(c.rest)
			got, n, err := ParseProxyHeader(append(bytes.Clone(b), "GET /"...))
			if (err != nil) != c.fails {
				t.Fatalf("error = %v", err)
			}
			if c.fails {
				return
			}
			var want netip.Addr
			if c.client != "" {
				want = netip.MustParseAddr(c.client)
			}
			if got != want || n != len(b) {
				t.Errorf("client = %v in %d bytes, want %v in %d", got, n, want, len(b))
			}
			for i := range b {
				if _, n, err := ParseProxyHeader(b[:i]); err != nil || n <= i {
					t.Fatalf("after %d bytes: n = %d, %v, want more to be needed", i, n, err)
				}
			}
		})
	}
	for _, other := range []string{"GET / HTTP/1.1\r\n", "\r\n\r\nGET / ", "\x0d\x0a\x0d", "PROXY TCP4 1.2.3.4 5.6.7.8 1 2\r\n"} {
		_, n, err := ParseProxyHeader([]byte(other))
		if begins := strings.HasPrefix(string(proxyHeader("")), other); err != nil || (n == 0) == begins {
			t.Errorf("%q: %d bytes, %v", other, n, err)
		}
	}
}

func FuzzParseProxyHeader(f *testing.F) {
	for _, rest := range []string{fromV4, fromV6, "20 00 0000", "21 11 ffff", "21 31 00d8"} {
		f.Add(proxyHeader(rest))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		client, n, err := ParseProxyHeader(b)
		switch {
		case err != nil || n > len(b):
			if client.IsValid() {
				t.Errorf("%x: a client from an incomplete or malformed header", b)
			}
		case client.IsValid() && n < proxyHeaderPrefix+2*client.BitLen()/8:
			t.Errorf("%x: %v in %d bytes", b, client, n)
		}
	})
}
