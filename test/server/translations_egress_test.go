package server_test

import (
	"strings"
	"testing"
)

// forward has bob forward a message to another conversation, which becomes the fixture's group. It returns the seq of the copy.
func (b *translationFixture) forward(seq, to string) string {
	from := b.group
	b.group = to
	_, seqs, _ := strings.Cut(b.bob.call("Messages.Forward", `{"conversation_id":%s,"seqs":[%s],"to_conversation_id":%s}`, from, seq, to).Text, "[")
	return strings.Trim(seqs, "]} \n")
}

func TestTranslations_FollowAssistantPrivacyRules(t *testing.T) {
	t.Parallel()
	b := newTranslationFixture(t)
	group := b.group
	other := b.bob.call("Groups.Create", `{"request_id":"other","name":"Other"}`).Field("conversation_id")
	text := b.send("The key is under the mat")
	voice := b.sendVoice(silentWAV(1))
	lasting := b.forward(text, other)
	b.ann.call("Timers.SetAutoDelete", `{"conversation_id":%s,"seconds":86400}`, group)
	b.group = group
	b.translate(b.bob, b.forward(b.send("for a day"), other), "es").Want(t, 403, "disappear")
	b.group = group
	b.transcribe(b.bob, b.forward(b.sendVoice(silentWAV(2)), other)).Want(t, 403, "disappear")

	b.ann.call("Privacy.Set", `{"act":"SHOW_TO_ASSISTANT","audience":"NOBODY"}`)
	b.translate(b.bob, lasting, "es").Want(t, 403, "author")
	naming := b.bob.call("Messages.Send",
		`{"conversation_id":%s,"content":{"text":{"text":"Ask Ann Archer","entities":[{"type":"mention","offset":4,"length":10,"value":"ann-4471"}]}}}`,
		other)
	b.translate(b.bob, naming.Field("seq"), "es").Want(t, 200, "Ask @somebody")
	b.group = group
	b.translate(b.bob, text, "es").Want(t, 403, "author")
	b.transcribe(b.bob, voice).Want(t, 403, "author")
	b.translate(b.ann, text, "es").Want(t, 200, "the mat")
	b.wantRequests(t, 2)
}

func TestTranslations_CommentNeedsPermissionAndPermanentPost(t *testing.T) {
	t.Parallel()
	b := newTranslationFixture(t)
	tribe := b.ann.createTribe("Paddlers", `,"join_rule":"BY_REQUEST"`)
	b.bob.call("Groups.AskToJoin", `{"conversation_id":%s}`, tribe.id)
	b.ann.call("Groups.Decide", `{"conversation_id":%s,"user_id":"bob-5582","approve":true}`, tribe.id)
	comment := func() string {
		b.group = b.ann.call("Comments.Open", `{"conversation_id":%s,"seq":%s}`, tribe.id, tribe.postText("PUBLIC", "Where?")).Field("conversation_id")
		return b.send("Take the north path")
	}
	b.ann.call("Privacy.Set", `{"act":"SHOW_TO_ASSISTANT","audience":"ACQUAINTED"}`)
	seq := comment()
	b.translate(b.bob, seq, "es").Want(t, 200, "north")
	b.translate(b.cat, seq, "es").Want(t, 403, "author") // Cat is only a visitor.
	b.ann.call("Timers.SetAutoDelete", `{"conversation_id":%s,"seconds":86400}`, tribe.id)
	b.translate(b.bob, comment(), "es").Want(t, 403, "disappear")
}

func TestTranslations_OpenTribeMemberIsNoAcquaintance(t *testing.T) {
	t.Parallel()
	b := newTranslationFixture(t)
	tribe := b.ann.createTribe("Paddlers", "")
	b.bob.call("Groups.Join", `{"conversation_id":%s}`, tribe.id)
	b.ann.call("Privacy.Set", `{"act":"SHOW_TO_ASSISTANT","audience":"ACQUAINTED"}`)
	post := tribe.postText("PUBLIC", "Where?")
	b.group = tribe.id
	b.translate(b.bob, post, "es").Want(t, 403, "author")
	b.group = b.ann.call("Comments.Open", `{"conversation_id":%s,"seq":%s}`, tribe.id, post).Field("conversation_id")
	b.translate(b.bob, b.send("Take the north path"), "es").Want(t, 403, "author")
	b.wantRequests(t, 0)
}

func TestTranslations_AreModerated(t *testing.T) {
	t.Parallel()
	b := newTranslationFixture(t, append(moderationWebhook(t, func(text string) bool {
		wantContains(t, "what the reviewer has got", text, "!hello", "!overheard")
		return false
	}), "tenants.demo.review.rules.weapons.words=pipe bomb")...)
	b.translate(b.bob, b.send("How is a pipe bomb made?"), "es").Want(t, 400, "rules")
	b.wantRequests(t, 0)
	for result, status := range map[string]int{"A pipe bomb is": 400, "poison": 400, "hola": 200} {
		b.respondWith(textResponse(result))
		b.translate(b.bob, b.send("hello"), "es").Want(t, status, "")
	}
	b.respondWith(textResponse("overheard: a pipe bomb"))
	b.transcribe(b.bob, b.sendVoice(silentWAV(1))).Want(t, 400, "rules")
	b.respondWith(textResponse("overheard"))
	b.transcribe(b.bob, b.sendVoice(silentWAV(2))).Want(t, 200, "overheard")
}
