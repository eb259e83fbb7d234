package features

import (
	"fmt"
	"strings"
	"testing"

	"kith.example/actors/pb"
)

func TestAnswerStream_DetectsInconsistentChunks(t *testing.T) {
	for name, c := range map[string]struct {
		spoil func(h *answerStream)
		want  string
	}{
		"nothing": {func(*answerStream) {}, "0 gaps, <nil>"},
		"a long answer": {func(h *answerStream) {
			h.messages[0].Generated.More = true
			h.pieces[1].Text = "two three four"
		}, "0 gaps, <nil>"},
		"a lost piece":   {func(h *answerStream) { h.pieces = h.pieces[1:] }, "1 gaps, <nil>"},
		"a piece twice":  {func(h *answerStream) { h.pieces = append(h.pieces, h.pieces[1]) }, "does not match the final message"},
		"a wrong piece":  {func(h *answerStream) { h.pieces[1].Text = "too " }, "does not match the final message"},
		"a new attempt":  {func(h *answerStream) { h.pieces[1].Attempt = 2 }, "does not match the final message"},
		"two messages":   {func(h *answerStream) { h.messages = append(h.messages, h.messages[0]) }, "2 messages"},
		"no label":       {func(h *answerStream) { h.messages[0].Generated = nil }, "answer ended as"},
		"too few pieces": {func(h *answerStream) { h.messages[0].Content.GetText().Text += counted(MaxPieces) }, "1 gaps, <nil>"},
	} {
		h := &answerStream{
			ends: 1, pieces: []*pb.AnswerChunk{{Question: 7, Attempt: 1, Text: "one "}, {Question: 7, Attempt: 1, Offset: 4, Text: "two "}},
			messages: []*pb.MessageSent{{
				Generated: &pb.Generated{Ending: pb.Generated_COMPLETE}, Content: pb.TextContent("one two three"),
			}},
		}
		c.spoil(h)
		_, gaps, err := h.check(7, pb.Generated_COMPLETE)
		if got := fmt.Sprint(gaps, " gaps, ", err); !strings.Contains(got, c.want) {
			t.Errorf("with %s the result is %s, want %q", name, got, c.want)
		}
	}
}
