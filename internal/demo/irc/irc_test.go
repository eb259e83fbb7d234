package irc

import (
	"slices"
	"strings"
	"testing"
)

func TestRead(t *testing.T) {
	for text, want := range map[string][]Line{
		"[11:22] <guzu> on 606":                                   {{Said, "guzu", "on 606", 682}},
		"[00:00] <a|b> ":                                          {{Said, "a|b", "", 0}},
		"[23:59]  * guzu waves":                                   {{Said, "guzu", "/me waves", 1439}},
		"=== sangria [n=j@host]  has joined #ubuntu":              {{Joined, "sangria", "", -1}},
		"=== sangria [n=j@host]  has left #ubuntu [\"Leaving\"] ": {{Left, "sangria", "", -1}},
		"=== sangria [n=j@host]  has quit [Remote]":               {{Left, "sangria", "", -1}},
		"=== sangria is now known as wine":                        {{Left, "sangria", "", -1}, {Joined, "wine", "", -1}},
		"=== mode/#ubuntu [-o mdz]  by ChanServ":                  nil,
		"":                                                        nil,
		"[06:03] <bur[n] er> anyone?":                             {{Said, "bur[n]er", "anyone?", 363}},
		"[07:15] <[optik] > hola":                                 {{Said, "[optik]", "hola", 435}},
		"[03:44] <[Mr]_Still> hm":                                 {{Said, "[Mr]_Still", "hm", 224}},
		"[07:36]  * [Saint] sometimes wonders":                    {{Said, "[Saint]", "/me sometimes wonders", 456}},
		"[05:12] -spam:#ubuntu- buy":                              {{Said, "spam", "buy", 312}},
		"[01:09] (ray/#ubuntu) have you seen it?":                 {{Said, "ray", "have you seen it?", 69}},
		"=== bur[n] er [~norml@host]  has joined #ubuntu":         {{Joined, "bur[n]er", "", -1}},
		"=== [optik]  [~optik@host]  has left #ubuntu []":         {{Left, "[optik]", "", -1}},
		"=== reed[x] [n=reed@host] has joined #ubuntu":            {{Joined, "reed[x]", "", -1}},
		"=== Cre[a] tive[a]  is now known as [MUPPETS] Gonzo":     {{Left, "Cre[a]tive[a]", "", -1}, {Joined, "[MUPPETS]Gonzo", "", -1}},
		"=== bur[n] er wonders if he'll have to":                  {{Said, "bur[n]er", "/me wonders if he'll have to", -1}},
		"=== bitfoo dances":                                       {{Said, "bitfoo", "/me dances", -1}},
		"=== netjoined: irc.example -> b.example":                 nil,
		"=== rww changed the topic of #ubuntu to: hello":          nil,
		"[11:22] <bad\xff> caf\xe9":                               {{Said, "bad\uFFFD", "caf\uFFFD", 682}},
	} {
		var got []Line
		strange, err := Read(strings.NewReader(text), func(l Line) error {
			got = append(got, l)
			return nil
		})
		if err != nil || strange != 0 || !slices.Equal(got, want) {
			t.Errorf("%q is read as %v (%v), want %v", text, got, err, want)
		}
	}
}

func TestRead_CountsUnknownLines(t *testing.T) {
	strange, err := Read(strings.NewReader("[11:22] <guzu> hi\nhello\n[11:22] hello\n===\n"), func(Line) error { return nil })
	if err != nil || strange != 3 {
		t.Errorf("%d unknown lines (%v), want 3", strange, err)
	}
}
