package server_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
	"kith.example/internal/service/botapi"
)

// The tests in this file call every method that can write, as an account that has used up its budget. A new method
// fails them until it is refused or has a named exemption. The Easemob API has such a test in test/easemob.

const (
	smallBudget   = "tenants.demo.policy.account_daily_write_bytes=64KiB"
	overBudget    = "daily_storage_limit"
	exemptionList = "testdata/budget_exemptions.txt"
)

// exhaustBudget uses up ann's budget, and then her grace for commands that change nothing. After that, the host
// refuses a command before it validates the request.
func exhaustBudget(t *testing.T, s *testServer) (ann entity.Caller) {
	t.Helper()
	sendUntilRefused(t, s.clientFor(t, "ann"), s.OpenDirect(t).String(), 6)
	ann = entity.UserCaller(s.Tenants.Named("").Number, "ann", "phone")
	const workers, maxCalls = 200, 500
	var all sync.WaitGroup
	for worker := range workers {
		all.Go(func() {
			for i := range maxCalls {
				open := &pb.OpenDirectRequest{RequestId: fmt.Sprint(worker, "/", i), UserId: "bob"}
				call, _ := s.Host.Registry.NewInternalCall(ann, open) // The request is valid.
				if _, err := s.Host.Await(call); err != nil {
					return
				}
			}
		})
	}
	all.Wait()
	return ann
}

func TestBudget_CoversEveryCommand(t *testing.T) {
	t.Parallel()
	servertest.AvoidMidnight(t)
	s := startServer(t, t.TempDir(), smallBudget)
	ann := exhaustBudget(t, s)
	var listed []string
	for line := range strings.Lines(string(servertest.ReadFile(t, exemptionList))) {
		if !strings.HasPrefix(line, "#") {
			listed = append(listed, strings.Fields(line)...)
		}
	}
	for _, name := range listed {
		if m := s.Host.Registry.ByName(name); m == nil || !m.BudgetExempt {
			t.Errorf("%s is not exempt; remove it from %s", name, exemptionList)
		}
	}
	callers := []entity.Caller{ann, entity.BotCaller(ann.Tenant, "bot~deleted_bot", "ann"), entity.KeyCaller(ann.Tenant, "backend", "ann")}
	for _, m := range s.Host.Registry.Methods() {
		if m.ReadOnly() || slices.Contains(listed, m.Name) {
			continue
		}
		for i, caller := range callers {
			to := entity.Ref{Tenant: ann.Tenant, Kind: m.On, ID: uint64(i + 1)}
			_, err := s.Host.Await(&entity.Call{Method: m, To: to, Caller: caller, RequestID: "r", Req: m.New()})
			if refusal, _ := errors.AsType[*entity.Error](err); refusal == nil || refusal.Reason != overBudget || refusal.RetryAfter() == 0 {
				t.Errorf("%s by %q: error = %v, want %s and a retry time, or an entry in %s", m.Name, caller.Device, err, overBudget, exemptionList)
				break
			}
		}
	}
}

// serviceExemptions explains what bounds each method of a service that an account over budget can call.
var serviceExemptions = map[string]string{
	"SignIn.SendCode":         "one expiring row per login name, within the budgets for codes",
	"SignIn.Finish":           "sign-in; exempt commands",
	"SignIn.Refresh":          "sign-in; exempt commands",
	"SignIn.Reset":            "sign-in; exempt commands",
	"SignIn.UseLink":          "sign-in; exempt commands",
	"SignIn.UsePasskey":       "sign-in; exempt commands",
	"SignIn.UseProvider":      "sign-in; exempt commands",
	"Credentials.Add":         "protects the account; exempt commands",
	"Credentials.Confirm":     "protects the account; exempt commands",
	"Credentials.NewPasskey":  "protects the account; exempt commands",
	"Credentials.SetPassword": "protects the account; exempt commands",
	"Credentials.StopReclaim": "protects the account; exempt commands",
	"Credentials.FindUser":    "an exempt command, for staff",
	"Users.SetPassword":       "exempt commands, and Users.Create, which is refused",
	"Users.Token":             "an exempt command",
	"BotTokens.Rotate":        "protects the bot; an exempt command",
	"EncryptedFiles.Delete":   "deletes",
	"Keys.Claim":              "deletes",
	"Files.Link":              "stores nothing",
	"Calls.Servers":           "an exempt command",
	"Diagnostics.Report":      "adds to the tenant's counters, of which there is a fixed number",
	"Sponsored.Get":           "stores nothing",
	"Sponsored.Record":        "adds to a campaign's counters; Sponsored.Hide is refused",
	"Translations.Transcribe": "an exempt command, which overwrites the daily quota's row",
	"Translations.Translate":  "an exempt command, which overwrites the daily quota's row",
	"Previews.Fetch":          "omits the image, because Files.Begin is refused",
	"Inline.Prepare":          "Files.Begin is refused",
	"Inline.Query":            "Inline.Start is refused",
	"Inline.Thumbnail":        "stores nothing",
	"Payments.Checkout":       "Payments.RecordCheckout is refused",
	"Ads.Pay":                 "Ads.CloseAudience is refused",
	"Ads.Refresh":             "overwrites the caller's orders",
	"Premium.Refresh":         "overwrites one billing row",
	"Premium.SetRenewal":      "overwrites one billing row",
	"Premium.Subscribe":       "overwrites one billing row",
	"Apps.Link":               "stores nothing",
	"Apps.Refresh":            "overwrites one billing row",
	"Apps.SetRenewal":         "overwrites one billing row",
	"Apps.Subscribe":          "overwrites one billing row",
	"Apps.Create":             "Developers.AddApp is refused",
	"Agents.Approve":          "Agents.Connect is refused",
	"Apps.Delete":             "deletes",
	"Apps.AddCallback":        "overwrites the app's row, within the portal's rate limit",
	"Apps.RemoveCallback":     "overwrites the app's row, within the portal's rate limit",
	"Apps.ReplayCallbacks":    "moves stored rows, within the portal's rate limit",
	"Apps.RotateSecret":       "replaces a key, within the portal's rate limit",
	"Apps.Set":                "overwrites the app's row, within the portal's rate limit",
}

func TestBudget_CoversEveryServiceMethod(t *testing.T) {
	t.Parallel()
	servertest.AvoidMidnight(t)
	s := startServer(t, t.TempDir(), smallBudget)
	bob := s.clientFor(t, "bob")
	bob.call("Keys.SetIdentity", `{"master_key":"m","self_signing_key":"s","user_signing_key":"u","secrets":"eA=="}`)
	bob.call("Keys.Publish", `{"address":"b1","master_key":"m","device_keys":"k"}`)
	direct := s.OpenDirect(t)
	s.SendText(t, "bob", direct, "hello")
	sendUntilRefused(t, s.clientFor(t, "ann"), direct.String(), 6)
	requests := map[string]string{
		"BotTokens.CreateBot":  `{"username":"more_bot"}`,
		"EncryptedFiles.Begin": `{"bytes":100}`,
		"Mailbox.Send":         `{"envelopes":[{"user_id":"bob","address":"b1","body":"eA=="}]}`,
	}
	for _, m := range s.Host.Registry.PublicMethods() {
		switch request := requests[m.Name]; {
		case !m.Gateway || m.ReadOnly() || serviceExemptions[m.Name] != "":
		case request == "":
			t.Errorf("%s needs a request in this test, or an entry in serviceExemptions", m.Name)
		default:
			wantOverBudget(t, m.Name, s.clientFor(t, "ann").tryCall(m.Name, "%s", request))
		}
	}
}

func wantOverBudget(t *testing.T, what string, got servertest.Response) {
	t.Helper()
	if got.StatusCode != 413 || !strings.Contains(got.Text, "daily storage limit") || !strings.Contains(got.Text, "retry_after") || got.Header.Get("Retry-After") == "" {
		t.Errorf("%s = %d %s, want 413 with a retry time", what, got.StatusCode, strings.TrimSpace(got.Text))
	}
}

// botExemptions lists the methods of the Bot API that the test skips, besides those that start with "get".
var botExemptions = []string{
	// These store nothing.
	"logOut", "close", "sendChatAction", "sendMessageDraft", "answerCallbackQuery", "answerInlineQuery", "setChatMenuButton",
	// These use only the commands in exemptionList.
	"setWebhook", "deleteWebhook", "deleteMessage", "leaveChat", "unpinChatMessage", "banChatMember", "unbanChatMember",
	"restrictChatMember", "revokeChatInviteLink",
	// These need a payment provider. TestBudget_CoversEveryCommand covers the commands that they call.
	"sendInvoice", "answerShippingQuery", "answerPreCheckoutQuery",
}

func TestBudget_CoversEveryBotMethod(t *testing.T) {
	t.Parallel()
	servertest.AvoidMidnight(t)
	s := startServer(t, t.TempDir(), smallBudget, "tenants.demo.policy.bot_chat_messages_per_minute=60000")
	group := s.clientFor(t, "cat").call("Groups.Create", `{"request_id":"g","name":"Shop","join_rule":"BY_REQUEST"}`).Field("conversation_id")
	s.OpenDirect(t)
	bot := mediaChat{testBot: s.createBot(t, cli.BotCreateCmd{Username: "shop_bot", Owner: "ann"})}
	_, bot.id = bot.startChat("cat")
	s.clientFor(t, "cat").call("Groups.Invite", `{"conversation_id":%s,"user_ids":[%q]}`, group, bot.UserID)
	s.clientFor(t, "cat").call("Groups.SetRole", `{"conversation_id":%s,"user_id":%q,"role":"ADMIN"}`, group, bot.UserID)
	s.clientFor(t, "dan").call("Groups.AskToJoin", `{"conversation_id":%s}`, group)
	text := bot.call("sendMessage", `{"chat_id":%d,"text":"old"}`, bot.id).Field("message_id")
	poll := bot.call("sendPoll", `{"chat_id":%d,"question":"Tea?","options":["Yes","No"]}`, bot.id).Field("message_id")
	photo := jpegWithMetadata(t, "")
	captioned := bot.upload("sendPhoto", "a.jpg", photo, "photo", "attach://file").Field("message_id")
	exhaustBudget(t, s)

	// Every method gets all of these parameters, and ignores those that it does not know.
	common := []string{
		"from_chat_id", fmt.Sprint(bot.id), "message_id", text, "user_id", fmt.Sprint(entity.UserNumber(s.Tenants.Named("").Number, "dan")),
		"text", "new", "name", "new", "description", "new", "short_description", "new", "caption", "new",
		"commands", `[{"command":"go","description":"Go"}]`, "reaction", `[{"type":"emoji","emoji":"👍"}]`,
		"reply_markup", `{"inline_keyboard":[[{"text":"Go","callback_data":"go"}]]}`,
		"question", "Tea?", "options", `["Yes","No"]`, "latitude", "1", "longitude", "1",
		"media", `[{"type":"photo","media":"attach://file"},{"type":"photo","media":"attach://file"}]`,
	}
	for _, kind := range []string{"photo", "video", "animation", "audio", "voice", "document", "sticker"} {
		common = append(common, kind, "attach://file")
	}
	overrides := map[string][]string{"stopPoll": {"message_id", poll}, "editMessageCaption": {"message_id", captioned}}
	inGroup := mediaChat{testBot: bot.testBot}
	must(t, json.Unmarshal([]byte("-"+group), &inGroup.id))
	for _, name := range botapi.Methods() {
		if !strings.HasPrefix(name, "get") && !slices.Contains(botExemptions, name) {
			chat := bot
			if strings.Contains(name, "InviteLink") || strings.Contains(name, "JoinRequest") {
				chat = inGroup
			}
			wantOverBudget(t, name, chat.upload(name, "a.jpg", photo, slices.Concat(common, overrides[name])...))
		}
	}
}
