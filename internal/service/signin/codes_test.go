package signin

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime/quotedprintable"
	"net"
	"net/http"
	"net/http/httptest"
	"net/textproto"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	signer "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"github.com/wneessen/go-mail/smtp"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func TestCode_SingleUseAndBoundToDevice(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app()
	eve := fx.stranger(1)
	hers := ann.code(annMail)
	his := eve.code(annMail)
	eve.refused(with(hers), entity.Invalid)
	eve.refused(with(&pb.Proof{Challenge: his.Challenge, Answer: hers.Answer}), entity.Denied)
	first, again := ann.finish(with(hers)).GetTokens(), ann.finish(with(hers)).GetTokens()
	for _, tokens := range []*pb.Tokens{first, again} { // A repeated request gets the same session, so the second refresh is a retry.
		ann.do(&pb.RefreshRequest{RequestId: "1", RefreshToken: tokens.RefreshToken})
	}
	ann.signOut(ann)
	ann.refused(with(hers), entity.Expired)
	fx.advance(5 * time.Minute)
	eve.refused(with(his), entity.Expired)
}

func TestCode_ConcurrentUseAdmitsOne(t *testing.T) {
	t.Parallel()
	for name, perDay := range map[string]int{"short": 5, "long": 1} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fx := newFixture(t, "codes_per_day", perDay)
			fx.app().signIn(annMail)
			both := []*app{fx.app(), fx.app()}
			challenges := map[*app]string{}
			for _, a := range both {
				challenges[a] = a.do(&pb.SendCodeRequest{To: annMail}).(*pb.SendCodeResponse).Challenge
			}
			var all sync.WaitGroup
			var in atomic.Int32
			code := fx.Mailbox.Codes()[0].Code
			for _, a := range both {
				for _, challenge := range challenges {
					all.Go(func() {
						if _, err := a.try(with(&pb.Proof{Challenge: challenge, Answer: code})); err == nil {
							in.Add(1)
						}
					})
				}
			}
			all.Wait()
			if in.Load() != 1 {
				t.Errorf("%d are in, want 1", in.Load())
			}
		})
	}
}

func TestSignUp_ConcurrentCreatesOneAccount(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	for i := range 20 {
		one, other := fx.stranger(i), fx.stranger(i)
		var all sync.WaitGroup
		for a, p := range map[*app]*pb.Proof{one: one.code(fmt.Sprint(i, annMail)), other: other.code(fmt.Sprint(i, annMail))} {
			all.Go(func() { a.finish(with(p)) })
		}
		all.Wait()
		one.inside(other, true)
	}
}

func TestCode_BacksOff(t *testing.T) {
	t.Parallel()
	ann := newFixture(t).app()
	for _, pause := range []time.Duration{time.Minute, 2 * time.Minute, 5 * time.Minute} {
		ann.code(annMail)
		ann.advance(pause - 10*time.Second)
		ann.refused(&pb.SendCodeRequest{To: annMail}, entity.Exhausted)
		ann.advance(10 * time.Second)
	}
}

func TestCode_RejectsInvalidAddress(t *testing.T) {
	t.Parallel()
	ann := newFixture(t).app()
	ann.refused(&pb.SendCodeRequest{To: strings.Repeat("a", 5000) + annMail}, entity.TooLarge)
	for _, to := range []string{
		"", "ann", "+", "07700900123", "+1 202 555 014", annMail + "\r\nBcc: eve@example.org", annMail + ",eve@example.org", "Ann <" + annMail + ">",
		"eve%evil.example@example.org", "\u212Aim@example.org", "ann@localhost", annMail + ".", annNumber + "\x00",
		"evil!ann@example.org", "a..b@example.org", "ann@example..org", "ann@eve＠example.org", "ann@example.org／x",
		"josé@example.org", strings.Repeat("a", 250) + annMail,
	} {
		ann.refused(&pb.SendCodeRequest{To: to}, entity.Invalid)
	}
	ann.signIn(annNumber).inside(ann.app().signIn("+44 (0) 7700 900-123"), true)
}

func TestPhoneChange_FreesOldAndPublishesNew(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "contact_appears_within", time.Duration(0), "found_by_number", true)
	ann := fx.app().signIn(annNumber)
	fx.advance(time.Hour)
	add := &pb.AddCredentialRequest{Proof: ann.code("+447700900456")}
	ann.refused(add, entity.Denied)
	ann.refused(&pb.ConfirmIdentityRequest{Proof: add.Proof}, entity.Denied)
	ann.do(&pb.ConfirmIdentityRequest{Proof: ann.code(annNumber)})
	ann.do(add)
	for number, want := range map[uint64]string{447700900123: "", 447700900456: ann.tokens.UserId} {
		found, err := call[*pb.FindNumberResponse](
			&request{Service: fx.Service, ctx: t.Context()},
			entity.Caller{Tenant: 1, User: "bob", Number: 1},
			&pb.FindNumberRequest{Number: fx.Secret.HashPhone(1, number)},
		)
		if err != nil || found.UserId != want {
			t.Errorf("+%d leads to %v (%v), want %q", number, found, err, want)
		}
	}
	fx.app().signIn(annNumber).inside(ann, false)
}

func TestSignUp_AfterErasureCreatesNewAccount(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(annMail)
	ann.do(&pb.DeleteAccountRequest{UserId: ann.tokens.UserId})
	ann.refused(&pb.RefreshRequest{RequestId: "1", RefreshToken: ann.tokens.RefreshToken}, entity.Unauthorized)
	fx.app().signIn(annMail).inside(ann, false)
}

func TestSignUp_CanBeDisabled(t *testing.T) {
	t.Parallel()
	ann := newFixture(t, "create_users", false).app()
	ann.refused(with(ann.code(annMail)), entity.Denied)
}

func TestCode_PhoneUsesSignedWebhook(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	secret := "whsec_" + strings.Repeat("abcd", 8)
	got := make(chan codeMessage, 1)
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var sent struct{ Data codeMessage }
		body, _ := io.ReadAll(r.Body)
		check, _ := signer.NewWebhook(secret)
		if err := errors.Join(check.Verify(body, r.Header), json.Unmarshal(body, &sent)); err != nil {
			t.Error(err)
		}
		got <- sent.Data
	}))
	defer hook.Close()
	fx.configure(Config{Phone: Phone{URL: hook.URL, Secret: secret, CallsFrom: "+44208", Countries: []string{"+44"}}})
	ann := fx.app()
	ann.refused(&pb.SendCodeRequest{To: "+88216000000"}, entity.Denied)
	sent := ann.do(&pb.SendCodeRequest{To: annNumber}).(*pb.SendCodeResponse)
	ann.finish(with(&pb.Proof{Challenge: sent.Challenge, Answer: sixDigits.FindString((<-got).Text)}))
	sent = ann.do(&pb.SendCodeRequest{To: annNumber, Call: true}).(*pb.SendCodeResponse)
	ann.finish(with(&pb.Proof{Challenge: sent.Challenge, Answer: strings.TrimPrefix((<-got).From, sent.Caller)}))
}

// mailServer makes the fixture send email to a fake SMTP server that handles each connection with talk.
func (fx *fixture) mailServer(talk func(net.Conn)) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	must(fx.t, err)
	fx.t.Cleanup(func() { must(fx.t, ln.Close()) })
	go func() { // The goroutine exits when the listener closes.
		for c, err := ln.Accept(); err == nil; c, err = ln.Accept() {
			go talk(c)
		}
	}()
	fx.configure(Config{Mail: Mail{Server: ln.Addr().String(), From: "codes@chat.example"}})
}

func TestMail_SendsOnlyCodesWithOrigin(t *testing.T) {
	t.Parallel()
	const local = "r&d#$'*+/=?^_`{|}~-"
	fx := newFixture(t)
	mails := make(chan string, 3)
	fx.mailServer(func(c net.Conn) {
		smtp := textproto.NewConn(c)
		_ = smtp.PrintfLine("220 ready") // The client detects a failed write.
		for line, err := smtp.ReadLine(); err == nil; line, err = smtp.ReadLine() {
			if want := "RCPT TO:<" + local + "@xn--bcher-kva.example>"; strings.HasPrefix(line, "RCPT") && line != want {
				t.Errorf("the server got %s, want %s", line, want)
			}
			if line == "DATA" {
				_ = smtp.PrintfLine("354 go on")
				text, _ := io.ReadAll(quotedprintable.NewReader(smtp.DotReader()))
				mails <- string(text)
			}
			_ = smtp.PrintfLine("%s ok", cmp.Or(map[string]string{"QUIT": "221"}[line], "250"))
		}
	})
	ann := fx.app()
	eve := fx.stranger(1)
	eve.is.Model, eve.is.Os = "evil.example", "android, says evil.example"
	for a, want := range map[*app]string{ann: "from: 192.0.2.0/24.", eve: "from: Android, 10.0.1.0/24."} {
		sent := a.do(&pb.SendCodeRequest{To: local + "@bücher.example"}).(*pb.SendCodeResponse)
		text := <-mails
		if !strings.Contains(text, want) || strings.Contains(text, "evil") {
			t.Errorf("the mail says\n%s\nwant %q, and no words of the sender", text, want)
		}
		a.finish(with(&pb.Proof{Challenge: sent.Challenge, Answer: regexp.MustCompile(`(\d{6}) is your`).FindStringSubmatch(text)[1]}))
	}
	if len(mails) > 0 {
		t.Errorf("an unusual sign-in has sent %s", <-mails)
	}
}

func TestMail_HangingServerBlocksNoOthers(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	fx.timeout = requestTimeout
	var all, connected sync.WaitGroup
	connected.Add(maxUpstreamRequests)
	fx.mailServer(func(c net.Conn) {
		connected.Done()
		_, _ = io.Copy(io.Discard, c) // Stay silent until the client disconnects.
	})
	for i := range maxUpstreamRequests {
		all.Go(func() { fx.stranger(i).refused(&pb.SendCodeRequest{To: fmt.Sprint(i, annMail)}, entity.Overloaded) })
	}
	connected.Wait()
	ann := fx.app()
	ann.refused(&pb.SendCodeRequest{To: annMail}, entity.Overloaded)
	fx.configure(Config{})
	ann.signIn(annMail) // The undelivered code does not count toward the limit.
	all.Wait()
}

func TestMail_LogOmitsAddress(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	fx.mailServer(func(c net.Conn) {
		fmt.Fprint(c, "220 ready\r\n")
		for lines := bufio.NewScanner(c); lines.Scan(); {
			fmt.Fprint(c, cmp.Or(map[string]string{"RCPT": "550", "QUIT": "221"}[lines.Text()[:4]], "250"), " ", lines.Text(), "\r\n")
		}
	})
	fx.app().refused(&pb.SendCodeRequest{To: annMail}, entity.Overloaded)
	if log := fx.logged.String(); !strings.Contains(log, "550") || strings.Contains(log, annMail) {
		t.Errorf("the log says %s", log)
	}
}

func TestMail_RemoteServerNeedsTLS(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	fx.mailServer(func(c net.Conn) { // Simulate a man in the middle who strips STARTTLS.
		fmt.Fprint(c, "220 ready\r\n")
		for lines := bufio.NewScanner(c); lines.Scan(); fmt.Fprint(c, "250-hello\r\n250 AUTH PLAIN\r\n") {
			if verb := lines.Text()[:4]; verb == "AUTH" || verb == "MAIL" {
				t.Errorf("the server got %s", verb)
			}
		}
	})
	// The uppercase name is not recognized as the local machine.
	elsewhere := strings.Replace(fx.tenant.Mail.Server, "127.0.0.1", "LOCALHOST", 1)
	fx.configure(Config{Mail: Mail{Server: elsewhere, From: annMail, User: "kith", Password: password}})
	fx.app().refused(&pb.SendCodeRequest{To: annMail}, entity.Overloaded)
	if !strings.Contains(fx.logged.String(), "STARTTLS") {
		t.Errorf("the log says %s", &fx.logged)
	}
}

func TestMail_NegotiatesAuth(t *testing.T) {
	t.Parallel()
	for _, offered := range []string{"PLAIN", "LOGIN"} {
		got, _, err := new(smtpAuth).Start(&smtp.ServerInfo{
			Name: "mail.example",
			TLS:  true,
			Auth: []string{"GSSAPI", offered},
		})
		if got != offered || err != nil {
			t.Errorf("the mechanism is %s (%v), want %s", got, err, offered)
		}
	}
}

func TestSignIn_ByCodeNeedsOneShard(t *testing.T) {
	fx := newFixture(t)
	for _, address := range []string{annMail, annNumber} {
		fx.app().signIn(address)
		fx.shards = nil
		fx.app().signIn(address)
		if shards := slices.Compact(fx.shards); len(shards) != 1 {
			t.Errorf("signing in as %s called the shards %v, want one", address, shards)
		}
	}
}
