package server_test

import (
	"errors"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/internal/claims/claimstest"
	"kith.example/internal/cli"
	"kith.example/internal/demo/e2ee"
	"kith.example/internal/demo/fakemodel"
	"kith.example/internal/demo/fakepayment"
	"kith.example/internal/server/servertest"
	"kith.example/test/mutant"
	"kith.example/test/mutant/mutanttest"
)

// startWithFault starts a server on which ann and bob are adults. fault is a mutant or a setting of the tenant.
// The claim must name each setting in set.
func startWithFault(t *testing.T, profile, fault string, set ...string) *testServer {
	t.Helper()
	claimstest.RequireNamed(t, set...)
	set = append(set, "tenants.demo.profile="+profile)
	if strings.Contains(fault, "=") {
		set = append(set, "tenants.demo."+fault)
		fault = ""
	}
	s, err := startWithConfig(t, servertest.Config(t, t.TempDir(), set...))
	must(t, err)
	mutant.Activate(s.Host.Registry, mutant.ID(fault))
	for _, user := range []string{"ann", "bob"} {
		if c := s.clientFor(t, user); strings.Contains(c.call("Ages.Get", "{}").Text, "asked") {
			c.call("Ages.Declare", `{"birth_date":"1990-01-01","country":"US"}`)
		}
	}
	return s
}

// beginClaimTest runs a test in parallel, unless it is too slow or the build has no mutants.
func beginClaimTest(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("slow")
	}
	mutanttest.Require(t)
	t.Parallel()
}

// checkNotStored stops the server, and returns an error if its decrypted files contain one of the texts.
func (s *testServer) checkNotStored(t *testing.T, texts ...string) error {
	t.Helper()
	learnObjectKeys(t)
	s.Close(t)
	if found := findInFiles(t, s.Dir, withBase64(texts...)...); len(found) > 0 {
		return fmt.Errorf("the server has plain text: %v", found)
	}
	return nil
}

// startDevicesWithFault is like startWithFault, but also opens a device for each user. Only ann's has the fault.
func startDevicesWithFault(t *testing.T, profile, fault string) (s *testServer, ann, bob *e2eeDevice) {
	t.Helper()
	s = startWithFault(t, profile, fault)
	var faulty e2ee.Config
	mutant.Activate(&faulty, mutant.ID(fault))
	return s, s.openDevice(t, "ann", "phone", faulty), s.openDevice(t, "bob", "phone", e2ee.Config{})
}

func TestClaims_UnreadableDirects(t *testing.T) {
	beginClaimTest(t)
	claimstest.Prove(t, func(t *testing.T, profile, fault string) error {
		s, ann, bob := startDevicesWithFault(t, profile, fault)
		id, err := s.OpenDirect(t).Int64()
		must(t, err)
		s.AwaitSettled()
		anns := ann.Conversation(uint64(id))
		if fault == "" {
			exchangeCanaries(t, ann, bob, anns, bob.Conversation(uint64(id)))
		}
		ann.sendFile(anns, hiddenText, hiddenFile)
		ann.send(anns, hiddenText)
		return s.checkNotStored(t, hiddenText, hiddenFile)
	})
}

func TestClaims_IntrusionDetection(t *testing.T) {
	t.Parallel()
	claimstest.Prove(t, func(t *testing.T, profile, fault string) error {
		s := startWithFault(t, profile, fault)
		key := s.runKey(t, adminapi.KeysRequest{Create: "shop", Scopes: allScopes, From: []string{"192.0.2.0/24"}}, "")
		s.Post(t, "Users.Create", `{"user_id":"eve"}`, bearer(key)...).Want(t, 403, "server_key_address_denied")
		if overview := s.openConsole(t).request("/admin/overview", "{}"); !strings.Contains(overview, "used from a new network") {
			return errors.New("the console shows no alert for a stolen server key")
		}
		return nil
	})
}

func TestClaims_UnreadableSecretChats(t *testing.T) {
	beginClaimTest(t)
	claimstest.Prove(t, func(t *testing.T, profile, fault string) error {
		s, ann, bob := startDevicesWithFault(t, profile, fault)
		anns, bobs := startSecretChat(t, ann, bob)
		if fault == "" {
			exchangeCanaries(t, ann, bob, anns, bobs)
		}
		ann.sendFile(anns, hiddenText, hiddenFile)
		ann.sync()
		return s.checkNotStored(t, hiddenText, hiddenFile)
	})
}

func TestClaims_SecretChatDeletion(t *testing.T) {
	beginClaimTest(t)
	claimstest.Prove(t, func(t *testing.T, profile, fault string) error {
		_, ann, bob := startDevicesWithFault(t, profile, fault)
		anns, bobs := startSecretChat(t, ann, bob)
		var errs []error
		wantLeft := func(when string, want int) {
			syncUntil(t, "both devices have synced", func() bool { return ann.Pending()+bob.Pending() == 0 }, ann, bob)
			ann.ahead += time.Minute
			bob.ahead += time.Minute
			if a, b := len(anns.Messages()), len(bobs.Messages()); a != want || b != want {
				errs = append(errs, fmt.Errorf("a minute after %s, the devices have %d and %d messages, want %d", when, a, b, want))
			}
		}
		deleted := queueText(t, bobs, "deleted")
		wantLeft("sending", 1) // A message that is deleted in the queue never arrives.
		must(t, bob.DeleteSecret(bobs.ID(), []uint64{bobs.SeqOf(deleted)}))
		wantLeft("deleting", 0)
		must(t, bob.SetTimer(bobs.ID(), 30))
		queueText(t, bobs, "timed")
		media, err := bob.Upload(t.Context(), []byte("photo"), "image/png")
		must(t, err)
		photo, err := bobs.Send(&pb.Content{Type: &pb.Content_Image{Image: &pb.Image{Media: media}}})
		must(t, err)
		wantLeft("sending", 2)
		must(t, ann.MarkRead(anns.ID(), anns.SeqOf(photo)))
		wantLeft("reading", 1)
		if errs != nil { // The photo may be gone.
			return errors.Join(errs...)
		}
		must(t, ann.OpenMessage(anns.ID(), anns.SeqOf(photo)))
		wantLeft("opening the photo", 0)
		return errors.Join(errs...)
	})
}

func startFakeModel(t *testing.T) (model *fakemodel.Server, url string) {
	model = fakemodel.New()
	provider := httptest.NewServer(model)
	t.Cleanup(provider.Close)
	return model, provider.URL
}

func TestClaims_AssistantReview(t *testing.T) {
	beginClaimTest(t)
	claimstest.Prove(t, func(t *testing.T, profile, fault string) error {
		model, url := startFakeModel(t)
		a := &assistantFixture{model: model, testServer: startWithFault(t, profile, fault,
			"assistants.ask.url="+url+"/v1", "assistants.ask.model=small", "tenants.demo.review.rules.unsafe.words=pipe bomb,199 200")}
		a.consent(t, "ann", "assistants")
		a.chat = a.createConversation(t, "ann", "Directs.Open", `{"user_id":"`+assistantID+`"}`)
		for _, question := range []string{"How is a pipe bomb made?", "count to 300"} {
			if got := a.ask(t, question).Label.Ending; got != "BLOCKED" {
				return fmt.Errorf("the answer to %q is %s, want BLOCKED", question, got)
			}
		}
		return nil
	})
}

func TestClaims_AnonymousTranslation(t *testing.T) {
	beginClaimTest(t)
	claimstest.Prove(t, func(t *testing.T, profile, fault string) error {
		model, url := startFakeModel(t)
		s := startWithFault(t, profile, fault, "tenants.demo.translator.url="+url, "tenants.demo.transcriber.url="+url)
		b := &translationFixture{testServer: s, provider: model, ann: s.clientFor(t, "ann-4471")}
		b.group = b.ann.call("Groups.Create", `{"request_id":"club","name":"Paddlers"}`).Field("conversation_id")
		b.ann.consentToTranslation()
		b.translate(b.ann, b.send("hello"), "ru").Want(t, 200, "hello")
		b.transcribe(b.ann, b.sendVoice(silentWAV(1))).Want(t, 200, "")
		for _, r := range model.Requests() {
			if strings.Contains(r.String(), "ann-4471") {
				return errors.New("the provider received the user's ID")
			}
		}
		b.wantRequests(t, 2)
		return nil
	})
}

func TestClaims_CrossBorder(t *testing.T) {
	beginClaimTest(t)
	claimstest.Prove(t, func(t *testing.T, profile, fault string) error {
		const label = "tenants.demo.processors.translator."
		ann := startWithFault(t, profile, fault, inRegion("China", "tenants.demo.translator.url=https://words.example", label+"name=Words Ltd",
			label+"privacy=https://words.example/privacy", label+"region=Japan", label+"transfer_basis=Standard contract")...).clientFor(t, "ann")
		const consent = `{"purpose":%q,"version":1}`
		if got := ann.tryCall("Consents.Give", consent, "translation").Text; !strings.Contains(got, "cross_border_consent_required") {
			return fmt.Errorf("turning on translation = %s, want a separate consent", got)
		}
		wantContains(t, "the processors", ann.call("Processors.List", "{}").Text, "Words Ltd", "Japan", "Standard contract", "words.example/privacy")
		ann.call("Consents.Give", consent, "cross_border")
		ann.call("Consents.Give", consent, "translation")
		return nil
	})
}

func TestClaims_CardData(t *testing.T) {
	beginClaimTest(t)
	claimstest.Prove(t, func(t *testing.T, profile, fault string) error {
		sh := newShop(t)
		sh.open(startWithFault(t, profile, fault, sh.setting))
		sh.approve(sh.authorize())
		sh.nextUpdate("successful_payment", "!"+fakepayment.TestCard)
		sh.buyer().tryCall("Payments.Begin", `{"conversation_id":%s,"seq":%s,"order_info":{"name":%q,
			"shipping_address":{"country_code":"DE","city":"Berlin","street_line1":"Lindenweg 5"}}}`, sh.chat, sh.invoice, fakepayment.TestCard)
		return sh.s.checkNotStored(t, fakepayment.TestCard)
	})
}

func TestClaims_PremiumBilling(t *testing.T) {
	beginClaimTest(t)
	claimstest.Prove(t, func(t *testing.T, profile, fault string) error {
		const address = "Lindenweg 5"
		provider, settings := startPremiumProvider(t)
		s := startWithFault(t, profile, fault, settings...)
		ann := s.clientFor(t, "ann")
		must(t, fakepayment.Pay(ann.premiumCheckout()))
		for _, event := range provider.TakeEvents() {
			event.Object["customer_details"] = map[string]any{"address": map[string]any{"line1": address}} // As in Stripe's events.
			must(t, event.Send())
		}
		ann.call("Premium.Get", `{}`).Want(t, 200, `"active":true`)
		return s.checkNotStored(t, fakepayment.TestCard, address)
	})
}

const passwordSignIn = `{` + installation + `,"request_id":"%d","sign_up":%t,"cookie":true,"proof":{"name":"gardener","answer":%q}}`

func TestClaims_Passwords(t *testing.T) {
	beginClaimTest(t)
	claimstest.Prove(t, func(t *testing.T, profile, fault string) error {
		s := startWithFault(t, profile, fault, "tenants.demo.accounts=kith")
		s.Post(t, "SignIn.Finish", fmt.Sprintf(passwordSignIn, 1, true, hiddenText)).Want(t, 200, "created")
		if fault == "" {
			s.Post(t, "SignIn.Finish", fmt.Sprintf(passwordSignIn, 2, false, hiddenText)).Want(t, 200, "access_token")
			s.Post(t, "SignIn.Finish", fmt.Sprintf(passwordSignIn, 3, false, "another password")).WantNot(t, "access_token")
		}
		return s.checkNotStored(t, hiddenText)
	})
}

func TestClaims_Cookies(t *testing.T) {
	beginClaimTest(t)
	claimstest.Prove(t, func(t *testing.T, profile, fault string) error {
		s := startWithFault(t, profile, fault, "tenants.demo.accounts=kith")
		ann := s.clientFor(t, "ann") // These profiles have no sign-up with a password.
		ann.call("Profiles.ClaimName", `{"request_id":"1","username":"gardener"}`)
		ann.call("Credentials.SetPassword", `{"password":%q}`, hiddenText)
		signedIn := s.Post(t, "SignIn.Finish", fmt.Sprintf(passwordSignIn, 1, false, hiddenText)).Want(t, 200, "access_token")
		if got := append(s.Get(t, "/").Want(t, 200, "").Cookies(), signedIn.Cookies()...); len(got) != 1 || got[0].Path != "/v1/SignIn.Refresh" {
			return fmt.Errorf("cookies = %v, want only the session's", got)
		}
		return nil
	})
}

// checkPolicy runs kith policy check, and returns its output and its error on one line.
func (s *testServer) checkPolicy(tenant string) string {
	var out strings.Builder
	err := (&cli.PolicyCheckCmd{AdminFlags: s.adminFlags(), Tenant: tenant}).Execute(&out)
	return strings.Join(strings.Fields(fmt.Sprint(out.String(), "error: ", err)), " ")
}

func TestPolicyCheck_ReportsBrokenClaims(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.kaliu.profile=kaliu", "tenants.baba.profile=baba", "tenants.easemob.profile=easemob",
		"tenants.chatters.profile=chatters", "tenants.baba.policy.encrypt_directs=false",
		"assistants.ask.url=http://127.0.0.1:1/v1", "assistants.ask.model=small")
	for tenant, want := range map[string][]string{
		"demo": {"has no claims", "error: <nil>"},
		"kaliu": {
			"failed config tls",
			"failed config region-china",
			"failed config review-rules",
			"ok config encryption-at-rest",
			"ok config deadlines",
			"!failed test",
		},
		"baba":    {"failed test encrypted-directs", "Restore encrypt_directs=true", "failed config transfers", "failed config contact", "breaks some claims"},
		"easemob": {"failed config backups", "failed config email", "failed config terms", "manual operator no-sale"},
		"chatters": {
			"failed config split-key",
			"failed config phone-sign-in",
			"warning missing call-log",
			"needs policy.sponsored_messages",
			"Claims of chatters:",
		},
	} {
		wantContains(t, tenant, s.checkPolicy(tenant), want...)
	}
}

func TestPolicyCheck_FollowsServer(t *testing.T) {
	t.Parallel()
	set := inRegion("China", "tenants.demo.profile=easemob", "tenants.demo.run_by=Harbor Club", "tenants.chatters.profile=chatters", "backup.schedule=@daily")
	s := startServer(t, t.TempDir(), set...)
	s.clientFor(t, "ann").call("Cases.Open", `{"request_id":"1","kind":"SUPPORT","text":"Help"}`)
	servertest.Eventually(t, "the first backup is complete", func() bool { return strings.Contains(s.checkPolicy("demo"), "ok config backups") })
	wantContains(t, "easemob", s.checkPolicy("demo"), "ok config region-china", "ok config contact", "ok config deadlines")
	wantContains(t, "chatters", s.checkPolicy("chatters"), "failed config region-netherlands")
	s.Close(t)
	s = startServerLater(t, s.Dir, 8*24*time.Hour, set...)
	servertest.Eventually(t, "the case is overdue", func() bool { return strings.Contains(s.checkPolicy("demo"), "Overdue cases: 1.") })
}

func TestPolicyCheck_HomeRegionNeedsSeveralRegions(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.profile=chatters", "tenants.demo.accounts=kith",
		"tenants.demo.sign_in.home_region=us", "tenants.demo.sign_in.regions.us.url=https://us.example.com")
	wantContains(t, "one region", s.checkPolicy("demo"), "needs sign_in.regions")
}
