package ratelimit

import (
	"net/netip"
	"strings"
	"testing"
)

func TestProxies_Client(t *testing.T) {
	p, err := ParseProxies([]string{"10.0.0.0/8", "192.0.2.7", "2001:db8::/32"})
	if err != nil {
		t.Fatal(err)
	}
	for forwarded, want := range map[string]string{
		"":                                     "",
		"203.0.113.5":                          "203.0.113.5",
		"1.1.1.1, 203.0.113.5":                 "203.0.113.5", // The client can forge the first address.
		"1.1.1.1, 203.0.113.5, 10.1.2.3":       "203.0.113.5",
		"203.0.113.5,192.0.2.7 ,\t2001:db8::1": "203.0.113.5",
		"10.0.0.1, 10.0.0.2":                   "", // All of them are trusted proxies.
		"203.0.113.5:4711":                     "203.0.113.5",
		"[2001:db9::5]:4711":                   "2001:db9::5",
		"[2001:db9::5]":                        "2001:db9::5",
		"::ffff:203.0.113.5":                   "203.0.113.5",
		"fe80::1%eth0":                         "fe80::1",
		"unknown":                              "",
		"203.0.113.5, unknown, 10.0.0.1":       "",
		"203.0.113.5, ":                        "",
		strings.Repeat("10.0.0.1,", 1000) + "1.2": "",
	} {
		got := p.Client(forwarded)
		if text := got.String(); got.IsValid() && text != want || !got.IsValid() && want != "" {
			t.Errorf("the client of %.40q is %v, want %s", forwarded, got, want)
		}
	}
	if p.Trust(netip.Addr{}) || p.Trust(netip.MustParseAddr("192.0.2.8")) || Proxies(nil).Trust(netip.MustParseAddr("127.0.0.1")) {
		t.Error("an address that is not in the list is trusted")
	}
}

func TestProxies_RejectsInvalid(t *testing.T) {
	for text, want := range map[string]string{
		"proxy.example": "neither an address", "": "neither", "10.0.0.0/33": "neither", "::ffff:10.0.0.0/104": "neither",
		"0.0.0.0/0": "all addresses", "::/0": "all addresses", "10.0.0.7/8": "10.0.0.7 or 10.0.0.0/8",
	} {
		if _, err := ParseProxies([]string{"127.0.0.1", text}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want an error with %q", text, err, want)
		}
	}
}
