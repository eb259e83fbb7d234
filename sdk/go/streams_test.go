package kith

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf16"

	"kith.example/sdk/go/api"
)

func TestStreamText_SurvivesLostRepeatedAndReorderedChunks(t *testing.T) {
	for seed := range uint64(50) {
		random := rand.New(rand.NewPCG(seed, 0))
		var chunks []*api.AnswerTextResponse
		whole := map[uint32]string{}
		attempt := uint32(1)
		for i := range 100 {
			if random.IntN(30) == 0 {
				attempt += 1 + random.Uint32N(1000)
			}
			chunk := &api.AnswerTextResponse{Attempt: attempt, Offset: uint32(len(utf16.Encode([]rune(whole[attempt])))), Text: fmt.Sprint("👍", i)}
			whole[attempt] += chunk.Text
			for range random.IntN(3) {
				chunks = append(chunks, chunk)
				j := max(0, len(chunks)-1-random.IntN(4))
				chunks[j], chunks[len(chunks)-1] = chunk, chunks[j]
			}
		}
		var text streamText
		for _, chunk := range chunks {
			text = text.with(chunk)
			if text.length > len(text.units) && random.IntN(2) == 0 {
				rest := utf16.Encode([]rune(whole[text.attempt]))[len(text.units):text.length]
				text = text.with(&api.AnswerTextResponse{Attempt: text.attempt, Offset: uint32(len(text.units)), Text: string(utf16.Decode(rest))})
				if text.length != len(text.units) {
					t.Fatalf("seed %d: %d units after a fetch, want %d", seed, len(text.units), text.length)
				}
			}
			if got := string(utf16.Decode(text.units)); text.attempt < chunk.Attempt || !strings.HasPrefix(whole[text.attempt], got) {
				t.Fatalf("seed %d: attempt %d has %q, want a prefix of %q", seed, text.attempt, got, whole[chunk.Attempt])
			}
		}
	}
}

func TestStreamList_MessageReplacesOnlyItsOwnStream(t *testing.T) {
	l := streamList{texts: map[uint64]streamText{}}
	for i, text := range []string{"One", "Two"} {
		id := uint64(i + 1)
		l.items = append(l.items, &api.OpenAnswerItem{Question: id, Writer: ByServerKey, Author: "agent"})
		l.texts[id] = streamText{}.with(&api.AnswerTextResponse{Attempt: 1, Text: text})
	}
	sent := &Message{Seq: 3, Sender: "agent", Text: "Two more", Details: &api.MessageSent{Generated: &api.Generated{}}}
	if got := l.snapshot([]*Message{sent}); len(got) != 1 || got[0].Text != "One" {
		t.Errorf("streams = %v, want only One", got)
	}
}
