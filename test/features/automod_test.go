package features_test

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/test/featuretest"
)

var ircLogs = flag.String("irc", "", "a directory with logs of #ubuntu from the irc-disentanglement corpus, for TestAutomod_IRCLogs")

// ircLine matches a message. The third group is its first word, which may address a user.
var ircLine = regexp.MustCompile(`(?m)^\[\d\d:\d\d\] <([^>]+)> (([^\s:,]+)[:,]? *([^\r\n]*))`)

// TestAutomod_IRCLogs replays real chat, with known spam confirmed. A line that addresses a user is sent to
// them as a stranger's direct message, and any other line as a public post. Only bots may be flagged.
func TestAutomod_IRCLogs(t *testing.T) {
	t.Parallel()
	if *ircLogs == "" {
		t.Skip("needs -irc")
	}
	files, _ := filepath.Glob(filepath.Join(*ircLogs, "*.txt")) // The pattern is valid.
	lines, bots := 0, 0
	for _, file := range files {
		s := newServer(t).Server
		s.SetLimits(map[string]any{"max_requests_per_day": 1000})
		confirmSpam(t, s)
		lines += replayIRC(t, s, file)
		for _, c := range moderatorCases(s) {
			bots++
			if !slices.Contains([]string{"ubotu", "ubottu"}, c.About) && !strings.HasPrefix(c.About, "floodbot") {
				t.Errorf("%s: %s was flagged", file, c.About)
			}
		}
	}
	t.Logf("%d days, %d lines, %d cases about bots", len(files), lines, bots)
	if bots == 0 {
		t.Error("the channel's bots repeat themselves, but were never flagged")
	}
}

func confirmSpam(t *testing.T, s *featuretest.Server) {
	spammer := s.SignUp("the-spammer")
	for i, text := range []string{
		"Congratulations, you have won a free phone, click here to claim your prize",
		"hey guys please check out my new channel and subscribe",
		"Does anyone know how to make money from home? I can help you, write to me",
	} {
		for n := range 5 {
			s.Send(spammer, approach(s, spammer, fmt.Sprint("victim-", i, "-", n)), text)
		}
	}
	featuretest.Do[*pb.DecideCaseResponse](s, entity.KeyCaller(1, "app", ""), "Cases.Decide", &pb.DecideCaseRequest{
		CaseId: moderatorCases(s)[0].Id, Decision: &pb.CaseDecision{Outcome: pb.CaseDecision_SANCTION, Sanction: pb.Sanction_LIMITED, Statement: "Spam"},
	})
	if s.CountRows("SpamSamples") != 1 {
		t.Fatal("the confirmed spam was not stored")
	}
}

// replayIRC sends the lines of one log, and returns their number.
func replayIRC(t *testing.T, s *featuretest.Server, file string) int {
	log, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	lines := ircLine.FindAllStringSubmatch(strings.ToLower(strings.ToValidUTF8(string(log), "?")), -1)
	tribe := featuretest.Do[*pb.CreateTribeResponse](s, s.SignUp("the-owner"), "Tribes.Create",
		&pb.CreateTribeRequest{RequestId: "1", Name: "Ubuntu", Visibility: pb.Conversation_PUBLIC}).ConversationId
	users := map[string]entity.Caller{}
	for _, line := range lines {
		if _, ok := users[line[1]]; !ok {
			users[line[1]] = s.SignUp(strings.NewReplacer(" ", "_", ":", "_").Replace(line[1]))
			s.Join(users[line[1]], tribe)
		}
	}
	sent := 0
	for _, line := range lines {
		from := users[line[1]]
		to := tribe
		text := line[2]
		if addressee, ok := users[line[3]]; ok && line[4] != "" { // A separate account, which never replies.
			to = approach(s, from, "to-"+addressee.User)
			text = line[4]
		}
		if _, refused := s.Try(from, "Messages.Send", &pb.SendRequest{ConversationId: to, Content: pb.TextContent(text)}); refused == nil {
			sent++
		}
	}
	return sent
}

// approach opens a direct conversation from one side only.
func approach(s *featuretest.Server, from entity.Caller, to string) uint64 {
	return featuretest.Do[*pb.OpenDirectResponse](s, from, "Directs.Open", &pb.OpenDirectRequest{UserId: to}).ConversationId
}

// moderatorCases claims and returns the cases in the moderators' queue.
func moderatorCases(s *featuretest.Server) (all []*pb.Case) {
	key := entity.KeyCaller(1, "app", "")
	for _, row := range featuretest.Do[*pb.ListCasesResponse](s, key, "Cases.List", &pb.ListCasesRequest{Queue: pb.StaffMember_MODERATOR}).Cases {
		featuretest.Do[*pb.ClaimCaseResponse](s, key, "Cases.Claim", &pb.ClaimCaseRequest{CaseId: row.Id})
		all = append(all, featuretest.Do[*pb.GetCaseResponse](s, key, "Cases.Get", &pb.GetCaseRequest{CaseId: row.Id}).Case)
	}
	return all
}

func TestAutomod_ContactCrawlers(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name                 string
		numbers, step, cases int
	}{{"address book", 200, 7, 0}, {"consecutive numbers", 110, 1, 1}, {"half of the limit", 201, 7, 1}} {
		s := newServer(t).Server
		s.SetLimit("max_contact_lookups", 400)
		ann := s.SignUp("ann")
		req := &pb.ImportContactsRequest{}
		for i := range tt.numbers {
			req.Contacts = append(req.Contacts, &pb.PhoneContact{PhoneNumber: fmt.Sprint("+", 447700900000+i*tt.step), FirstName: "A"})
		}
		featuretest.Do[*pb.GiveConsentResponse](s, ann, "Consents.Give", &pb.GiveConsentRequest{Purpose: "contacts", Version: 1})
		featuretest.Do[*pb.ImportContactsResponse](s, ann, "Contacts.Import", req)
		if got := moderatorCases(s); len(got) != tt.cases || len(got) > 0 && (got[0].About != "ann" || got[0].Reason != pb.Case_SCRAPING) {
			t.Errorf("%s: cases = %v, want %d about ann", tt.name, got, tt.cases)
		}
	}
}
