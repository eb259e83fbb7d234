package server_test

import (
	"net/http"
	"strings"
	"testing"

	"kith.example/gateway/adminapi"
	"kith.example/internal/server/servertest"
)

func TestTranslations_RequireReadAndWriteScopes(t *testing.T) {
	t.Parallel()
	b := newTranslationFixture(t)
	text := b.send("The key is under the mat")
	voice := b.sendVoice(silentWAV(1))
	asBob := func(scopes ...string) httpClient {
		return httpClient{t, b.HTTPURL(), bearer(b.runKey(t, adminapi.KeysRequest{Create: strings.Join(scopes, "-"), Scopes: scopes}, ""), "bob-5582")}
	}
	writes := asBob("write")
	b.translate(writes, text, "es").Want(t, 403, "read scope")
	b.transcribe(writes, voice).Want(t, 403, "read scope")
	b.translate(asBob("read"), text, "es").Want(t, 403, "write scope")
	b.wantRequests(t, 0)
	b.translate(asBob("read", "write"), text, "es").Want(t, 200, "the mat")
}

func TestTranslations_AreWithheldAfterSignOut(t *testing.T) {
	t.Parallel()
	b := newTranslationFixture(t)
	voice := b.sendVoice(silentWAV(1))
	laptop := httpClient{t, b.HTTPURL(), bearer(b.DeviceToken(t, "bob-5582", "laptop", servertest.Timeout))}
	b.respondWith(func(w http.ResponseWriter, r *http.Request) {
		laptop.call("Devices.SignOut", `{"device_id":"phone"}`)
		textResponse("secreto")(w, r)
	})
	b.transcribe(b.bob, voice).Want(t, 401, "").WantNot(t, "secreto")
}

func TestTranslations_RefuseCommentsOfProtectedTribe(t *testing.T) {
	t.Parallel()
	b := newTranslationFixture(t)
	tribe := b.ann.createTribe("Paddlers", "")
	b.bob.call("Groups.Join", `{"conversation_id":%s}`, tribe.id)
	elsewhere := b.group
	b.group = b.ann.call("Comments.Open", `{"conversation_id":%s,"seq":%s}`, tribe.id, tribe.postText("PUBLIC", "The caves are open")).Field("conversation_id")
	seq := b.send("Take the north path")
	forward := `{"to_conversation_id":` + elsewhere + `,"conversation_id":` + b.group + `,"seqs":[` + seq + `]}`
	b.translate(b.bob, seq, "es").Want(t, 200, "north")
	b.translate(b.cat, seq, "es").Want(t, 200, "north") // Cat is only a visitor.
	b.ann.call("Modes.SetProtected", `{"conversation_id":%s,"on":true}`, tribe.id)
	b.translate(b.bob, seq, "fr").Want(t, 403, "protected")
	b.translate(b.cat, seq, "fr").Want(t, 403, "protected")
	b.Post(t, "Messages.Forward", forward, b.bob.headers...).Want(t, 403, "protected")
	b.wantRequests(t, 1)
}

func TestTranslations_RefusedTextUsesQuota(t *testing.T) {
	t.Parallel()
	b := newTranslationFixture(t, "tenants.demo.policy.translated_chars_per_day=5000")
	b.respondWith(fixedResponse(400, "application/json", `{"error":{"code":"content_filter"}}`))
	seq := b.send(strings.Repeat("rude ", 700))
	b.translate(b.bob, seq, "es").Want(t, 400, "could not process")
	b.translate(b.bob, seq, "es").Want(t, 413, "5000 characters")
	b.wantRequests(t, 1)
}

func TestTranslations_FailedRecordingUsesQuota(t *testing.T) {
	t.Parallel()
	b := newTranslationFixture(t, "tenants.demo.policy.transcribed_seconds_per_day=300")
	most := b.sendVoice(silentWAV(280))
	long := b.sendVoice(silentWAV(302))
	broken := b.sendVoice(silentWAV(1))
	b.transcribe(b.bob, most).Want(t, 200, "stand-in")
	b.transcribe(b.bob, long).Want(t, 413, "5 minutes")
	b.respondWith(fixedResponse(500, "text/plain", "cannot decode"))
	b.transcribe(b.bob, broken).Want(t, 503, "is not responding")
	for _, seq := range []string{most, long, broken} {
		b.transcribe(b.bob, seq).Want(t, 413, "300 seconds")
	}
	b.wantRequests(t, 2)
}
