package server_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"kith.example/internal/server/servertest"
)

func (c moderatedChat) awaitUpdate(part string) (updates servertest.Response) {
	c.t.Helper()
	servertest.Eventually(c.t, "an update with "+part, func() bool {
		updates = c.call("getUpdates", "{}")
		return strings.Contains(updates.Text, part)
	})
	return updates
}

func TestBotThreads_ReceiveReplyAndEdit(t *testing.T) {
	t.Parallel()
	c := startModeratedChat(t, "Groups")
	root := c.s.SendText(t, "ann", c.id, "a hidden root")
	thread := json.Number(c.as("bob", "Threads.Open", `,"seq":%d`, root).Field("thread_id"))
	c.s.SendText(t, "bob", thread, "hidden small talk")
	c.s.SendText(t, "bob", thread, "/help")
	const commandID = 1_000_000_003
	updates := c.awaitUpdate("/help").WantNot(t, "hidden")
	wantContains(t, "the update", updates.Text, fmt.Sprintf(`"message_id":%d,"message_thread_id":%d,`, commandID, root), `"id":-`+string(c.id))

	// A reply goes to the thread of the message that it answers.
	keyboard := `,"reply_markup":{"inline_keyboard":[[{"text":"More","callback_data":"more"}]]}`
	sent := c.onChat("sendMessage", `,"text":"Sure","reply_to_message_id":%d%s`, commandID, keyboard).Want(t, 200, `"message_id":1000000004`)
	wantContains(t, "the reply", sent.Text, `"text":"/help"`)
	bob := c.s.clientFor(t, "bob")
	bob.call("Bots.Press", `{"request_id":"1","conversation_id":%s,"seq":4,"data":"more"}`, thread)
	c.awaitUpdate(`"data":"more"`).Want(t, 200, `"message_id":1000000004`)
	c.onChat("editMessageText", `,"message_id":1000000004,"text":"Done"`).Want(t, 200, `"text":"Done"`)
	c.onChat("sendMessage", `,"text":"Second","message_thread_id":%d`, root).Want(t, 200, fmt.Sprintf(`"message_thread_id":%d`, root))
	bob.call("Messages.History", `{"conversation_id":%s}`, thread).Want(t, 200, "Done").Want(t, 200, "Second")
	c.as("bob", "Messages.History", "").WantNot(t, "Done", "Second")
	c.onChat("deleteMessage", `,"message_id":1000000004`).Want(t, 200, "true")
	bob.call("Messages.History", `{"conversation_id":%s}`, thread).WantNot(t, "Done")

	c.onChat("forwardMessage", `,"from_chat_id":-%s,"message_id":1000000002`, c.id).Want(t, 400, "message to forward not found")
	c.onChat("sendMessage", `,"text":"Lost","message_thread_id":9999`).Want(t, 400, "message thread not found")
}

func TestBotThreads_SeeRepliesToOwnMessage(t *testing.T) {
	t.Parallel()
	c := startModeratedChat(t, "Groups")
	root := c.onChat("sendMessage", `,"text":"Any questions?"`).Field("message_id")
	thread := json.Number(c.as("bob", "Threads.Open", `,"seq":%s`, root).Field("thread_id"))
	c.s.SendText(t, "bob", thread, "When do we start?")
	c.awaitUpdate("When do we start?").Want(t, 200, `"message_thread_id":`+root)
}
