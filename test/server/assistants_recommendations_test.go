package server_test

import (
	"strings"
	"testing"

	"kith.example/internal/demo/fakemodel"
)

func TestAssistants_RecommendationsRespectPrivacy(t *testing.T) {
	t.Parallel()
	a := newAssistantFixture(t, fakemodel.New())
	a.createConversation(t, "ann", "Tribes.Create", `{"name":"Secret Circle","visibility":"HIDDEN","tags":["kayak"]}`)
	tribe := a.createConversation(t, "bob", "Tribes.Create", `{"name":"Harbour Paddlers","visibility":"PUBLIC","tags":["kayak"]}`)
	a.callOK(t, "cat", "Groups.Join", `{"conversation_id":%s}`, tribe)
	const post = `{"conversation_id":%s,"content":{"text":{"text":%q}},"readers":{"kind":%q}}`
	inner := a.SendText(t, "bob", tribe, "for members")
	a.callOK(t, "bob", "Messages.Send", post, tribe, "open day at the slipway", "PUBLIC")
	ask := func() string {
		a.callOK(t, "ann", "Assistants.Grant", `{"assistant":%q,"scope":"RECOMMENDATIONS"}`, assistantID)
		a.ask(t, "what suits me?")
		return a.lastModelInput()
	}
	wantContains(t, "the model input before ann has chosen recommendations", ask(), "!Harbour")

	a.consent(t, "ann", "recommendations")
	a.await(t, "the post was recommended", func() bool { return strings.Contains(a.callOK(t, "ann", "Discovery.Recommend", "{}"), "open day") })
	wantContains(t, "the model input", ask(), "Harbour Paddlers", "open day", "recommended_source", "!for members", "!Secret Circle")

	a.callOK(t, "bob", "Privacy.Set", `{"act":"SHOW_TO_ASSISTANT","audience":"NOBODY"}`)
	wantContains(t, "the model input after its author has forbidden it", ask(), "Harbour Paddlers", "!open day", "!recommended_source")

	// A grant that lists the posts explicitly gives no additional access.
	a.callOK(t, "bob", "Privacy.Set", `{"act":"SHOW_TO_ASSISTANT","audience":"EVERYBODY"}`)
	a.callOK(t, "ann", "Assistants.Grant",
		`{"assistant":%q,"scope":"MESSAGES","messages":[{"conversation_id":%s,"seq":%d},{"conversation_id":%[2]s,"seq":%[4]d}]}`,
		assistantID, tribe, inner, inner+1)
	a.ask(t, "and these?")
	wantContains(t, "the model input of chosen posts", a.lastModelInput(), "open day", "!for members")
}

func TestAssistants_OmitForbiddenInterestsAndTribes(t *testing.T) {
	t.Parallel()
	a := newAssistantFixture(t, fakemodel.New(), "tenants.demo.review.rules.weapons.words=bomb*")
	a.consent(t, "ann", "recommendations")
	a.consent(t, "ann", "interests")
	a.callOK(t, "ann", "Interests.Set", `{"tags":["kayak","bombs"]}`)
	a.createConversation(t, "bob", "Tribes.Create", `{"name":"Harbour Paddlers","visibility":"PUBLIC","tags":["kayak"]}`)
	a.createConversation(t, "cat", "Tribes.Create", `{"name":"Bomb Builders","visibility":"PUBLIC","tags":["kayak"]}`)
	a.await(t, "both were recommended", func() bool {
		all := a.callOK(t, "ann", "Discovery.Recommend", "{}")
		return strings.Contains(all, "Paddlers") && strings.Contains(all, "Builders")
	})
	for _, scope := range []string{"RECOMMENDATIONS", "TAGS"} {
		a.callOK(t, "ann", "Assistants.Grant", `{"assistant":%q,"scope":%q}`, assistantID, scope)
	}
	a.ask(t, "what suits me?")
	wantContains(t, "the model input", a.lastModelInput(), "Harbour Paddlers", "interests_of_the_asker", "!Builders", "!bombs")
}
