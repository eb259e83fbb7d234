package server_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"kith.example/internal/cli"
)

func TestHTTP_RefusesTruncatedBodies(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	b := s.createBot(t, cli.BotCreateCmd{Username: "echo_bot"})
	conversation, chat := b.startChat("bob")
	token := s.DeviceToken(t, "bob", "phone", time.Minute)
	before := len(s.History(t, conversation))
	send := fmt.Sprintf(`{"conversation_id":%s,"request_id":"r","content":{"text":{"text":"You owe 10"}}}`, conversation)
	for _, c := range []struct{ path, contentType, body string }{
		{"/bot" + b.Token + "/sendMessage", "application/x-www-form-urlencoded", fmt.Sprintf("chat_id=%d&text=You+owe+10", chat)},
		{"/v1/imports/convert", "text/plain", "31/12/24, 10:00 - Bob: You owe 10"},
		{"/v1/Messages.Send", "application/json", send},
	} {
		head := fmt.Sprintf("POST %s HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\nContent-Type: %s\r\n", c.path, token, c.contentType)
		chunk := fmt.Sprintf("Transfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n", len(c.body), c.body)
		status := func(rest string) []int {
			return responseStatuses(t, strings.TrimPrefix(s.HTTPURL(), "http://"), head+rest)
		}
		for cut, rest := range map[string]string{
			"between chunks":    chunk,
			"in a chunk":        chunk + "2\r\n0",
			"before its length": fmt.Sprintf("Content-Length: %d\r\n\r\n%s", len(c.body)+2, c.body),
		} {
			if got := status(rest); slices.Contains(got, 200) {
				t.Errorf("%s, cut %s: statuses = %v", c.contentType, cut, got)
			}
		}
		if got := len(s.History(t, conversation)); got != before {
			t.Errorf("%s: the chat has %d messages, want %d", c.contentType, got, before)
		}
		if got := status(chunk + "0\r\n\r\n"); !slices.Equal(got, []int{200}) {
			t.Errorf("%s, whole: statuses = %v, want 200", c.contentType, got)
		}
		before = len(s.History(t, conversation))
	}
}
