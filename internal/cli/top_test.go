package cli

import (
	"bytes"
	"encoding/json"
	"io"
	"regexp"
	"strings"
	"testing"

	"kith.example/internal/monitor"
	"kith.example/internal/server/servertest"
	"kith.example/internal/service/console"
)

func TestTop_CountsHTTPAndWebSocketMessages(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	talk := s.OpenDirect(t)
	s.SendText(t, "ann", talk, "over HTTP")
	send := CallCmd{
		ClientFlags: s.userFlags("bob", s.WebSocketURL()),
		Method:      "Messages.Send",
		Request:     `{"conversation_id":` + talk.String() + `}`,
		Timeout:     servertest.Timeout,
	}
	if send.Execute(nil, io.Discard) == nil {
		t.Fatal("an empty message was sent")
	}
	var text, line bytes.Buffer
	var o console.Overview
	must(t, (&TopCmd{AdminFlags: s.adminFlags(), Once: true}).Execute(t.Context(), &text))
	must(t, (&TopCmd{AdminFlags: s.adminFlags(), Once: true, JSON: true}).Execute(t.Context(), &line))
	must(t, json.Unmarshal(line.Bytes(), &o))
	if !regexp.MustCompile(`\nMessages.Send +2 .* 1\n`).Match(text.Bytes()) ||
		strings.Contains(text.String(), "missing") || o.Now[monitor.Messages] == 0 || o.Now[monitor.SendMs] == 0 {
		t.Errorf("want two messages, one of them refused:\n%s%s", &text, &line)
	}
}
