package calls

import (
	"net"
	"strings"
	"testing"
)

func TestConfig_RejectsInvalidSettings(t *testing.T) {
	for want, c := range map[string]Config{
		"listen is":               {Listen: "3478"},
		`public_address is "http`: {PublicAddress: "https://a.example"},
		`public_address is "0.0`:  {PublicAddress: "0.0.0.0"},
		"max_mbit is":             {},
		"turn_urls contains":      {TURNURLs: []string{"stun:a.example"}},
		"use one host":            {TURNURLs: []string{"turn:a.example", "turn:b.example"}},
		"must be set together":    {TURNURLs: []string{"turn:a.example"}},
	} {
		if err := c.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: got %v, want %q", c, err, want)
		}
	}
}

func TestConfig_PublicAddress(t *testing.T) {
	for _, c := range []struct{ configured, listen, request, want string }{
		{"", "::", "chat.example", "chat.example:3478"},
		{"", "::", "[2001:db8::1]", "[2001:db8::1]:3478"},
		{"", "127.0.0.1", "localhost", "127.0.0.1:3478"},
		{"2001:db8::7", "10.0.0.1", "chat.example", "[2001:db8::7]:3478"},
		{"a.example:30000", "::", "chat.example", "a.example:30000"},
	} {
		if err := (Config{PublicAddress: c.configured, MaxMbit: 1}).Validate(); err != nil {
			t.Error(err)
		}
		if got := publicAddress(c.configured, &net.TCPAddr{IP: net.ParseIP(c.listen), Port: 3478}, c.request); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
