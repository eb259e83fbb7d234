package signin

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"

	"kith/actors/entity"
	"kith/gateway/ratelimit"
	"kith/internal/legal/processors"
)

// codeMessage is an email, SMS or call that carries a verification code. Nothing else is sent to an
// address, because the server knows it only during the request for the code. Its JSON form is the
// webhook's data.
type codeMessage struct {
	Tenant string `json:"tenant"`
	By     string `json:"-"`
	To     string `json:"to"`
	Code   string `json:"code"`
	Text   string `json:"text,omitempty"`
	From   string `json:"from,omitempty"` // of a call
	long   bool   // the code
}

// messageTemplate holds the format strings of code messages in one language. Their arguments are
// the code and the server's name; the argument of origin describes the requesting device.
type messageTemplate struct{ subject, code, longCode, origin string }

var messageTemplates = map[string]messageTemplate{
	"en": {
		subject:  "Your code for %[2]s",
		code:     "%s is your code for %s. It works for five minutes. Never share it: nobody from us will ask for it.",
		longCode: "%s is your code for %s. It is long because many were asked for today, and works once within six hours. Never share it.",
		origin: "It was asked for from: %s. If that was not you, somebody is trying to use your address. They cannot without this code. " +
			"If you have an account, look at its devices in the settings.",
	},
	"ru": {
		subject:  "Ваш код для %[2]s",
		code:     "%s — ваш код для %s. Он действует пять минут. Никому его не сообщайте.",
		longCode: "%s — ваш код для %s. Он длинный, потому что сегодня коды запрашивали много раз, и сработает один раз в течение шести часов. Никому его не сообщайте.",
		origin: "Откуда его запросили: %s. Если это были не вы, кто-то пытается воспользоваться вашим адресом. Без этого кода у него ничего не выйдет. " +
			"Если у вас есть учётная запись, проверьте её устройства в настройках.",
	},
	"zh": {
		subject:  "%[2]s 验证码",
		code:     "%s 是你在 %s 的验证码，五分钟内有效。请勿告诉任何人。",
		longCode: "%s 是你在 %s 的验证码。今天请求次数过多，所以它比较长，六小时内可使用一次。请勿告诉任何人。",
		origin:   "请求来自：%s。如果不是你本人，说明有人试图使用你的邮箱地址；没有这个验证码，对方无法得逞。如果你有账号，请在设置中检查已登录的设备。",
	},
}

// A receipt is what the webhook may answer.
type receipt struct {
	NewSIMCard bool `json:"new_sim_card"`
}

// deliver returns when a mail server or the webhook has taken a code message. No queue keeps it.
func (rq *request) deliver(cm codeMessage, language string) (got receipt, err error) {
	words := cmp.Or(messageTemplates[language], messageTemplates["en"])
	switch cm.Tenant = rq.Name; {
	case cm.By == byCall:
		cm.From = rq.Phone.CallsFrom + cm.Code
	case cm.long:
		cm.Text = fmt.Sprintf(words.longCode, cm.Code, rq.host())
	default:
		cm.Text = fmt.Sprintf(words.code, cm.Code, rq.host())
	}
	switch {
	case cm.By == byMail && rq.Mail.Server != "":
		if err := processors.Mail.Admit(cm); err != nil {
			return got, err
		}
		cm.Text += "\n\n" + fmt.Sprintf(words.origin, rq.origin())
		return got, rq.callUpstream(rq.mailUpstream, func(ctx context.Context) error {
			return rq.Mail.send(ctx, cm, fmt.Sprintf(words.subject, cm.Code, rq.host()), rq.host())
		})
	case cm.By != byMail && rq.Phone.URL != "":
		body, err := json.Marshal(map[string]any{"type": "code." + cm.By, "timestamp": rq.Node.Now().UTC(), "data": cm})
		if err = cmp.Or(err, processors.Phone.Admit(cm)); err != nil {
			return got, err
		}
		err = rq.callUpstream(rq.phoneUpstream, func(ctx context.Context) error {
			answer, err := rq.Post(ctx, rq.Phone.webhook(), "code_"+rand.Text(), body)
			_ = json.Unmarshal(answer, &got) // Most answers are empty.
			return err
		})
		return got, err
	}
	rq.Mailbox.put(cm)
	return got, nil
}

// systems are those that a mail names. It repeats nothing else that a device says about itself, because
// anybody could then write to any address in this server's name.
var systems = []string{"Android", "iOS", "iPhone", "iPad", "Windows", "macOS", "Mac OS", "ChromeOS", "CrOS", "Linux"}

// origin describes who asks for a code, as far as the owner of the address could recognize them.
func (rq *request) origin() string {
	parts := []string{"", rq.GeoIP.find(rq.From).city(), cmp.Or(rq.network(), "?")}
	for _, name := range systems {
		if strings.HasPrefix(strings.ToLower(rq.installation.GetOs()), strings.ToLower(name)) {
			parts[0] = name
		}
	}
	return strings.Join(slices.DeleteFunc(parts, func(p string) bool { return p == "" }), ", ")
}

// send sends a mail. What the server says about it is not passed on, because it may repeat the address.
func (m Mail) send(ctx context.Context, cm codeMessage, subject, domain string) error {
	msg := mail.NewMsg(mail.WithNoDefaultUserAgent())
	if errors.Join(msg.From(m.From), msg.To(cm.To)) != nil {
		return entity.Errorf(entity.Invalid, "no mail can be sent to this address")
	}
	msg.Subject(subject)
	msg.SetMessageIDWithValue(rand.Text() + "@" + domain)
	msg.SetGenHeader("Auto-Submitted", "auto-generated")
	msg.SetBodyString(mail.TypeTextPlain, cm.Text+"\n")
	client, err := m.client(ctx, domain)
	if err == nil {
		err = client.DialWithContext(ctx)
	}
	if err != nil {
		return err
	}
	err = client.Send(msg)
	_ = client.Close() // The mail was taken or not; the connection ends with ctx.
	refused, said := errors.AsType[*mail.SendError](err)
	switch {
	case err == nil || msg.IsDelivered():
		return nil
	case said:
		return fmt.Errorf("%s: the answer was %d %s", refused.Reason, refused.ErrorCode(), refused.EnhancedStatusCode())
	}
	return errors.New("it has not taken the mail")
}

// client returns a client whose connection ends with ctx, at whichever point the server hangs.
func (m Mail) client(ctx context.Context, domain string) (*mail.Client, error) {
	const tlsPort = 465
	host, port, err := m.address()
	if err != nil {
		return nil, err
	}
	options := []mail.Option{mail.WithPort(port), mail.WithHELO(domain), mail.WithDialContextFunc(func(_ context.Context, network, address string) (net.Conn, error) {
		c, err := new(net.Dialer).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		context.AfterFunc(ctx, func() { _ = c.Close() }) // It may be closed already.
		if port == tlsPort {
			return tls.Client(c, &tls.Config{ServerName: host}), nil
		}
		return c, nil
	})}
	switch {
	case port == tlsPort:
		options = append(options, mail.WithTLSPolicy(mail.NoTLS)) // It is encrypted already.
	case ratelimit.IsLoopback(host): // Nobody is in between, and no certificate has that name.
		options = append(options, mail.WithTLSPolicy(mail.TLSOpportunistic), mail.WithTLSConfig(&tls.Config{InsecureSkipVerify: true}))
	}
	if m.User != "" {
		options = append(options, mail.WithSMTPAuthCustom(&smtpAuth{Mail: m}))
	}
	return mail.NewClient(host, options...)
}

// smtpAuth authenticates with PLAIN or LOGIN, whichever the server offers. The library negotiates
// this only on connections that it has encrypted itself.
type smtpAuth struct {
	Mail
	smtp.Auth
}

func (l *smtpAuth) Start(server *smtp.ServerInfo) (string, []byte, error) {
	local := ratelimit.IsLoopback(server.Name)
	if l.Auth = smtp.LoginAuth(l.User, l.Password, server.Name, local); slices.Contains(server.Auth, "PLAIN") {
		l.Auth = smtp.PlainAuth("", l.User, l.Password, server.Name, local)
	}
	return l.Auth.Start(server)
}

// MailboxPath is the page of a development server that shows its Mailbox.
const MailboxPath = "/dev/codes"

// maxMailboxCodes bounds a Mailbox. 20 fit on a screen.
const maxMailboxCodes = 20

// A Mailbox takes the place of a mail server and a phone on a developer's machine.
type Mailbox struct {
	Terminal io.Writer // also gets each code; never a log. nil: there is none

	mu    sync.Mutex // guards codes
	codes []Code     // the latest first
}

// A Code is one that a Mailbox has taken.
type Code struct {
	At   time.Time `json:"at"`
	By   string    `json:"by"`
	To   string    `json:"to"`
	Code string    `json:"code"`
}

func (c Code) String() string {
	return fmt.Sprintf("  %s  %s is the code for %s\n", c.At.Format(time.TimeOnly), c.Code, c.To)
}

func (m *Mailbox) put(cm codeMessage) {
	c := Code{time.Now(), cm.By, cm.To, cm.Code}
	if m.Terminal != nil {
		fmt.Fprint(m.Terminal, c)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.codes = slices.Insert(m.codes[:min(len(m.codes), maxMailboxCodes-1)], 0, c)
}

// Codes returns the latest codes. A nil Mailbox has none.
func (m *Mailbox) Codes() []Code {
	if m == nil {
		return []Code{}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return append([]Code{}, m.codes...)
}

// Text returns them as a page.
func (m *Mailbox) Text() string {
	text := "This development server sends no mail and no SMS. Its codes are here, the latest first.\n\n"
	for _, c := range m.Codes() {
		text += c.String()
	}
	return text
}
