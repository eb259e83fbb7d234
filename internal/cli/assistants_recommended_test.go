package cli

import (
	"strings"
	"testing"

	"kith/internal/config"
	"kith/internal/llm/fake"
	"kith/internal/service/assistants"
)

func TestAModelSeesRecommendationsOnlyAsTheirAuthorsAndTheAskerAllow(t *testing.T) {
	a := startAsking(t, fake.New())
	a.conversation(t, "ann", "Tribes.Create", `{"name":"Secret Circle","visibility":"HIDDEN","tags":["kayak"]}`)
	tribe := a.conversation(t, "bob", "Tribes.Create", `{"name":"Harbour Paddlers","visibility":"PUBLIC","tags":["kayak"]}`)
	a.must(t, "cat", "Groups.Join", `{"conversation_id":%s}`, tribe)
	const post = `{"conversation_id":%s,"content":{"text":{"text":%q}},"readers":{"kind":%q}}`
	inner := a.say(t, "bob", tribe, "for members")
	a.must(t, "bob", "Messages.Send", post, tribe, "open day at the slipway", "PUBLIC")
	ask := func() string {
		a.must(t, "ann", "Assistants.Grant", `{"assistant":%q,"scope":"RECOMMENDATIONS"}`, askID)
		a.ask(t, "what suits me?")
		return a.left()
	}
	wantIn(t, "what has left before ann has chosen recommendations", ask(), "!Harbour")

	a.agree(t, "ann", "recommendations")
	a.await(t, "the post was recommended", func() bool { return strings.Contains(a.must(t, "ann", "Discovery.Recommend", "{}"), "open day") })
	wantIn(t, "what has left", ask(), "Harbour Paddlers", "open day", "recommended_source", "!for members", "!Secret Circle")

	a.must(t, "bob", "Privacy.Set", `{"act":"SHOW_TO_ASSISTANT","audience":"NOBODY"}`)
	wantIn(t, "what has left after its author has forbidden it", ask(), "Harbour Paddlers", "!open day", "!recommended_source")

	// Whoever names the posts themselves gets no further.
	a.must(t, "bob", "Privacy.Set", `{"act":"SHOW_TO_ASSISTANT","audience":"EVERYBODY"}`)
	a.must(t, "ann", "Assistants.Grant", `{"assistant":%q,"scope":"MESSAGES","messages":[{"conversation_id":%s,"seq":%d},{"conversation_id":%[2]s,"seq":%[4]d}]}`, askID, tribe, inner, inner+1)
	a.ask(t, "and these?")
	wantIn(t, "what has left of chosen posts", a.left(), "open day", "!for members")
}

func TestInterestsAndTribesThatTheRulesForbidDoNotLeave(t *testing.T) {
	a := startAsking(t, fake.New(), "tenants.demo.review.rules.weapons.words=bomb*")
	a.agree(t, "ann", "recommendations")
	a.agree(t, "ann", "interests")
	a.must(t, "ann", "Interests.Set", `{"tags":["kayak","bombs"]}`)
	a.conversation(t, "bob", "Tribes.Create", `{"name":"Harbour Paddlers","visibility":"PUBLIC","tags":["kayak"]}`)
	a.conversation(t, "cat", "Tribes.Create", `{"name":"Bomb Builders","visibility":"PUBLIC","tags":["kayak"]}`)
	a.await(t, "both were recommended", func() bool {
		all := a.must(t, "ann", "Discovery.Recommend", "{}")
		return strings.Contains(all, "Paddlers") && strings.Contains(all, "Builders")
	})
	for _, scope := range []string{"RECOMMENDATIONS", "TAGS"} {
		a.must(t, "ann", "Assistants.Grant", `{"assistant":%q,"scope":%q}`, askID, scope)
	}
	a.ask(t, "what suits me?")
	wantIn(t, "what has left", a.left(), "Harbour Paddlers", "interests_of_the_asker", "!Builders", "!bombs")
}

func TestDevHasAnAssistantUnlessOneIsConfigured(t *testing.T) {
	model, err := startStandIn()
	must(t, err)
	defer func() { must(t, model.stop()) }()
	none, own := config.Config{}, config.Config{Assistants: map[string]assistants.Config{"ask": {}}}
	if model.fill(&own); len(own.Assistants) != 1 || own.Assistants["ask"].URL != "" {
		t.Errorf("the assistants are %v, want only the configured one", own.Assistants)
	}
	model.fill(&none)
	must(t, none.Assistants["echo"].Validate("echo"))
	a := startAsking(t, fake.New(), "assistants.echo.url="+none.Assistants["echo"].URL, "assistants.echo.model=small")
	talk := a.conversation(t, "ann", "Directs.Open", `{"user_id":"assistant~echo"}`)
	wantIn(t, "the answer", a.answer(t, talk, a.say(t, "ann", talk, "repeat: hello")).Text, "hello")
}
