package loadtest

import (
	"strings"
	"testing"

	"kith/actors/pb"
)

func TestALoadOfAnswersFindsPiecesThatDoNotSpellOneMessage(t *testing.T) {
	for name, c := range map[string]struct {
		spoil func(h *hearing)
		want  string
	}{
		"nothing":        {func(*hearing) {}, ""},
		"a lost piece":   {func(h *hearing) { h.pieces = h.pieces[1:] }, "not in its message"},
		"a piece twice":  {func(h *hearing) { h.pieces = append(h.pieces, h.pieces[1]) }, "not in its message"},
		"a wrong piece":  {func(h *hearing) { h.pieces[1].Text = "too " }, "not in its message"},
		"a new attempt":  {func(h *hearing) { h.pieces[1].Attempt = 2 }, "not in its message"},
		"two messages":   {func(h *hearing) { h.messages = append(h.messages, h.messages[0]) }, "2 messages"},
		"no label":       {func(h *hearing) { h.messages[0].Generated = nil }, "has ended as"},
		"too few pieces": {func(h *hearing) { h.messages[0].Content.GetText().Text += counted(MaxPieces) }, "have only 8"},
	} {
		h := &hearing{
			ends: 1, pieces: []*pb.AnswerPiece{{Question: 7, Attempt: 1, Text: "one "}, {Question: 7, Attempt: 1, Offset: 4, Text: "two "}},
			messages: []*pb.MessageSent{{
				Generated: &pb.Generated{Ending: pb.Generated_COMPLETE}, Content: &pb.Content{Type: &pb.Content_Text{Text: &pb.Text{Text: "one two three"}}},
			}},
		}
		c.spoil(h)
		if _, err := h.check(7, pb.Generated_COMPLETE); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("with %s the error is %v, want %q", name, err, c.want)
		}
	}
}
