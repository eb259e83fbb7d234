package host

import (
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf16"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func chunkEvent(in entity.Ref, at int64, chunk *pb.AnswerChunk) []*entity.Event {
	return []*entity.Event{{Ref: in, At: at, Body: chunk}}
}

func TestPartialTexts_HoldPrefixDespiteLostAndRepeatedChunks(t *testing.T) {
	in := entity.Conversation(1, 1)
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 0))
		texts := NewPartialTexts(NewPartialMemory(nil))
		whole := ""
		want := ""
		for range 20 {
			piece := []string{"a", "é ", "👍", "word"}[rng.IntN(4)]
			copies := []int{0, 1, 1, 1, 1, 1, 1, 1, 2, 3}[rng.IntN(10)]
			for range copies {
				texts.Apply(chunkEvent(in, 1, &pb.AnswerChunk{Question: 5, Attempt: 1, Offset: uint32(len(utf16.Encode([]rune(whole)))), Text: piece}))
			}
			if want == whole && copies > 0 {
				want += piece
			}
			whole += piece
		}
		if got := texts.Get(in, 5); got.Text != want || int(got.Length) != len(utf16.Encode([]rune(want))) {
			t.Fatalf("seed %d: text = %+v, want %q", seed, got, want)
		}
		texts.Apply(chunkEvent(in, 2, &pb.AnswerChunk{Question: 5, Attempt: 1, Text: whole}))
		if got := texts.Get(in, 5); got.Text != whole || want != "" && got.At != 1 {
			t.Fatalf("seed %d: after it was repeated, text = %+v, want %q and the time of its last new chunk", seed, got, whole)
		}
	}
}

func TestPartialTexts_ReleaseEndedAndAbandonedTexts(t *testing.T) {
	memory := NewPartialMemory(nil)
	texts := NewPartialTexts(memory)
	in := entity.Conversation(1, 1)
	texts.Apply(chunkEvent(in, 1, &pb.AnswerChunk{Question: 1, Attempt: 1, Text: "abandoned"}))
	texts.Apply(chunkEvent(in, 2*partialTTL.Milliseconds(), &pb.AnswerChunk{Question: 2, Attempt: 1, Text: "ends"}))
	texts.Apply([]*entity.Event{{Ref: in, Body: &pb.AnswerEnded{Question: 2}}})
	if used := memory.Stats().Used; used != 0 || len(texts.snapshot()) != 0 {
		t.Errorf("%d bytes are in use for %v, want none", used, texts.snapshot())
	}
}

func TestPartialTexts_OneTenantCannotTakeAllMemory(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	texts := NewPartialTexts(NewPartialMemory(nil))
	large := strings.Repeat("a", 128<<10)
	const count = maxPartialBytes / (128 << 10)
	for id := range uint64(count) {
		texts.Apply(chunkEvent(entity.Conversation(1, 1), 1, &pb.AnswerChunk{Question: id, Attempt: 1, Text: large}))
	}
	texts.Apply(chunkEvent(entity.Conversation(2, 1), 1, &pb.AnswerChunk{Question: 1, Attempt: 1, Text: large}))
	if texts.Get(entity.Conversation(1, 1), count-1).Text != "" || texts.Get(entity.Conversation(2, 1), 1).Text != large {
		t.Error("want the first tenant's last text to be dropped, and the second tenant's to be kept")
	}
}
