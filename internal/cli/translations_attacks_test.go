package cli

import (
	"net/http"
	"strings"
	"testing"

	"kith/gateway/httpapi"
)

func TestAKeyThatMayOnlyWriteReadsNoMessageByItsTranslation(t *testing.T) {
	b := newBureau(t)
	text, voice := b.says("The key is under the mat"), b.speaks(silence(1))
	asBob := func(scopes ...string) sharer {
		return sharer{t, b.HTTPURL(), bearer(b.key(t, httpapi.KeysRequest{Create: strings.Join(scopes, "-"), Scopes: scopes}, ""), "bob-5582")}
	}
	writes := asBob("write")
	b.translates(writes, text, "es").want(t, 403, "scope read")
	b.transcribes(writes, voice).want(t, 403, "scope read")
	b.translates(asBob("read"), text, "es").want(t, 403, "scope write")
	b.left(t, 0)
	b.translates(asBob("read", "write"), text, "es").want(t, 200, "the mat")
}

func TestADeviceThatIsSignedOutMeanwhileGetsNoTranscript(t *testing.T) {
	b := newBureau(t)
	voice, laptop := b.speaks(silence(1)), sharer{t, b.HTTPURL(), bearer(b.aToken(t, "bob-5582", "laptop", patience))}
	b.answers(func(w http.ResponseWriter, r *http.Request) {
		laptop.calls("Devices.SignOut", `{"device_id":"phone"}`)
		chats("secreto")(w, r)
	})
	b.transcribes(b.bob, voice).want(t, 401, "").lacks(t, "secreto")
}

func TestTheCommentsOfAProtectedTribeStayInIt(t *testing.T) {
	b := newBureau(t)
	tribe := b.ann.founds("Paddlers", "")
	b.bob.calls("Groups.Join", `{"conversation_id":%s}`, tribe.id)
	elsewhere := b.group
	b.group = b.ann.calls("Comments.Open", `{"conversation_id":%s,"seq":%s}`, tribe.id, tribe.says("PUBLIC", "The caves are open")).field("conversation_id")
	seq := b.says("Take the north path")
	forward := `{"to_conversation_id":` + elsewhere + `,"conversation_id":` + b.group + `,"seqs":[` + seq + `]}`
	b.translates(b.bob, seq, "es").want(t, 200, "north")
	b.translates(b.cat, seq, "es").want(t, 200, "north") // Who only visits.
	b.ann.calls("Modes.SetProtected", `{"conversation_id":%s,"on":true}`, tribe.id)
	b.translates(b.bob, seq, "fr").want(t, 403, "protected")
	b.translates(b.cat, seq, "fr").want(t, 403, "protected")
	b.request(t, "Messages.Forward", forward, b.bob.fields...).want(t, 403, "protected")
	b.left(t, 1)
}

func TestWhatTheTranslatorRefusesCannotBeSentWithoutEnd(t *testing.T) {
	b := newBureau(t, "tenants.demo.policy.translated_chars_per_day=5000")
	b.answers(replies(400, "application/json", `{"error":{"code":"content_filter"}}`))
	seq := b.says(strings.Repeat("rude ", 700))
	b.translates(b.bob, seq, "es").want(t, 400, "nothing useful")
	b.translates(b.bob, seq, "es").want(t, 413, "5000 characters")
	b.left(t, 1)
}

func TestNoRecordingIsFetchedWithoutEnd(t *testing.T) {
	b := newBureau(t, "tenants.demo.policy.transcribed_seconds_per_day=300")
	most, long, broken := b.speaks(silence(280)), b.speaks(silence(302)), b.speaks(silence(1))
	b.transcribes(b.bob, most).want(t, 200, "stand-in")
	b.transcribes(b.bob, long).want(t, 413, "five minutes")
	b.answers(replies(500, "text/plain", "cannot decode"))
	b.transcribes(b.bob, broken).want(t, 503, "does not answer")
	for _, seq := range []string{most, long, broken} {
		b.transcribes(b.bob, seq).want(t, 413, "300 seconds")
	}
	b.left(t, 2)
}
