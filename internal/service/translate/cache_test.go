package translate

import (
	"bytes"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestCache_NeedsOriginalAndExpires(t *testing.T) {
	c := newCache()
	now := time.Now()
	k := c.key(1, []byte("hola"), "here")
	c.put(k, result{text: "hello"}, now)
	for n, e := range c.entries {
		if _, err := key(n).aead().Open(nil, nil, e.sealed, nil); err == nil || bytes.Contains(e.sealed, []byte("hello")) {
			t.Error("the cache can be read without the original")
		}
	}
	for _, other := range []key{
		c.key(2, []byte("hola"), "here"),
		c.key(1, []byte("hola!"), "here"),
		c.key(1, []byte("hola"), "there"),
		newCache().key(1, []byte("hola"), "here"),
	} {
		if _, known := c.get(other, now); known {
			t.Error("another key has found the result")
		}
	}
	if r, _ := c.get(k, now.Add(cacheTTL-1)); r.text != "hello" {
		t.Errorf("got %q, want hello", r.text)
	}
	if _, known := c.get(k, now.Add(cacheTTL)); known || c.bytes != 0 {
		t.Errorf("after a day the cache has %d bytes, want none", c.bytes)
	}
}

func TestCache_IsBounded(t *testing.T) {
	c := newCache()
	now := time.Now()
	text := strings.Repeat("a", 1<<20)
	for i := range 40 {
		c.put(c.key(1, nil, strconv.Itoa(i)), result{text: text}, now)
	}
	if _, known := c.get(c.key(1, nil, "39"), now); !known || len(c.entries) != 31 {
		t.Errorf("it has %d entries of 1 MiB, want the latest 31", len(c.entries))
	}
}
