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

	"kith/gateway/ratelimit"
	"kith/internal/legal/processors"
)

// codeMessage is an email, SMS or call that carries a verification code. Its JSON form is the
// webhook's data.
type codeMessage struct {
	Tenant string `json:"tenant"`
	By     string `json:"-"`
	To     string `json:"to"`
	Code   string `json:"code"`
	Text   string `json:"text,omitempty"`
	From   string `json:"from,omitempty"` // the caller ID, for a call
	long   bool   // whether Code is a 16-digit code
}

// messageTemplate holds the texts of verification messages in one language. subject, code and longCode are
// format strings that take the code and the server's name. Emails add origin, which takes a description of
// the requesting device, and warning.
type messageTemplate struct{ subject, code, longCode, origin, warning string }

var messageTemplates = map[string]messageTemplate{
	"en": {
		subject:  "Your code for %[2]s",
		code:     "%s is your code for %s. It expires in 5 minutes. Do not share it with anyone. We will never ask for it.",
		longCode: "%s is your code for %s. It is longer because of many requests today. It expires in 6 hours. Do not share it.",
		origin:   "Requested from: %s.",
		warning: "If you did not request this code, someone else may have entered your email address. They cannot use it without the code. " +
			"If you have an account, review your devices in Settings.",
	},
	"ru": {
		subject:  "Ваш код для %[2]s",
		code:     "%s — ваш код для %s. Действует 5 минут. Никому его не сообщайте.",
		longCode: "%s — ваш код для %s. Он длиннее обычного из-за частых запросов. Действует 6 часов. Никому его не сообщайте.",
		origin:   "Источник запроса: %s.",
		warning: "Если вы не запрашивали код, возможно, ваш адрес ввёл кто-то другой. Без кода воспользоваться адресом нельзя. " +
			"Если у вас есть аккаунт, проверьте список устройств в настройках.",
	},
	"zh": {
		subject:  "%[2]s 验证码",
		code:     "%s 是你的 %s 验证码，5 分钟内有效。请勿泄露给他人。",
		longCode: "%s 是你的 %s 验证码，6 小时内有效。因今日请求次数过多，本次验证码较长。请勿泄露给他人。",
		origin:   "请求来源：%s。",
		warning:  "如非本人操作，可能是他人输入了你的邮箱地址。没有验证码，对方无法使用该邮箱登录。如果你已有账号，请在设置中检查已登录的设备。",
	},
}

// A receipt is the SMS webhook's optional response body.
type receipt struct {
	NewSIMCard bool `json:"new_sim_card"`
}

// deliver sends a code, and waits until the mail server or SMS provider accepts it. Codes are never queued or
// retried.
func (rq *request) deliver(cm codeMessage, language string) (got receipt, err error) {
	words := cmp.Or(messageTemplates[language], messageTemplates["en"])
	cm.Tenant = rq.Name
	switch {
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
		if origin := rq.origin(); origin != "" {
			cm.Text += "\n\n" + fmt.Sprintf(words.origin, origin)
		}
		cm.Text += "\n\n" + words.warning
		return got, rq.callUpstream(rq.mailUpstream, func(ctx context.Context) error {
			return rq.Mail.send(ctx, email{id: rand.Text(), to: cm.To, subject: fmt.Sprintf(words.subject, cm.Code, rq.host()), text: cm.Text}, rq.host())
		})
	case cm.By == bySMS && rq.Phone.Twilio.IsSet():
		if err := processors.Phone.Admit(cm); err != nil {
			return got, err
		}
		return got, rq.callUpstream(rq.phoneUpstream, func(ctx context.Context) error { return rq.Phone.Twilio.send(ctx, rq.twilio, cm.To, cm.Text) })
	case cm.By != byMail && rq.Phone.URL != "":
		body, err := json.Marshal(map[string]any{"type": "code." + cm.By, "timestamp": rq.Node.Now().UTC(), "data": cm})
		if err = cmp.Or(err, processors.Phone.Admit(cm)); err != nil {
			return got, err
		}
		err = rq.callUpstream(rq.phoneUpstream, func(ctx context.Context) error {
			answer, err := rq.Post(ctx, rq.Phone.webhook(), "code_"+rand.Text(), body)
			_ = json.Unmarshal(answer, &got) // The response body is optional.
			return err
		})
		return got, err
	}
	rq.Mailbox.put(cm)
	return got, nil
}

// systems lists the operating system names that an email may include. No other client-supplied text is
// included, because it would let anyone send arbitrary text in this server's name.
var systems = []string{"Android", "iOS", "iPhone", "iPad", "Windows", "macOS", "Mac OS", "ChromeOS", "CrOS", "Linux"}

// origin returns the requester's operating system, city and network, omitting any that are unknown.
func (rq *request) origin() string {
	parts := []string{"", rq.GeoIP.find(rq.From).city(), rq.network()}
	for _, name := range systems {
		if strings.HasPrefix(strings.ToLower(rq.installation.GetOs()), strings.ToLower(name)) {
			parts[0] = name
		}
	}
	return strings.Join(slices.DeleteFunc(parts, func(p string) bool { return p == "" }), ", ")
}

// An email is a plain-text message. id is the local part of its Message-ID.
type email struct{ id, to, subject, text string }

// errRecipientRejected is a permanent (5xx) reply to the SMTP command RCPT TO.
var errRecipientRejected = errors.New("the SMTP server rejected the recipient")

// send sends an email. Its errors omit the SMTP server's response text, which may contain the recipient's
// address.
func (m Mail) send(ctx context.Context, e email, domain string) error {
	msg := mail.NewMsg(mail.WithNoDefaultUserAgent())
	if errors.Join(msg.From(m.From), msg.To(e.to)) != nil {
		return errEmailUndeliverable
	}
	msg.Subject(e.subject)
	msg.SetMessageIDWithValue(e.id + "@" + domain)
	msg.SetGenHeader("Auto-Submitted", "auto-generated")
	msg.SetBodyString(mail.TypeTextPlain, e.text+"\n")
	client, err := m.client(ctx, domain)
	if err == nil {
		err = client.DialWithContext(ctx)
	}
	if err != nil {
		return err
	}
	err = client.Send(msg)
	_ = client.Close() // A failed Close does not affect delivery, and ctx closes the connection anyway.
	refused, said := errors.AsType[*mail.SendError](err)
	switch {
	case err == nil || msg.IsDelivered():
		return nil
	case said && refused.Reason == mail.ErrSMTPRcptTo && refused.ErrorCode()/100 == 5:
		return fmt.Errorf("%w: SMTP status %d %s", errRecipientRejected, refused.ErrorCode(), refused.EnhancedStatusCode())
	case said:
		return fmt.Errorf("%s: SMTP status %d %s", refused.Reason, refused.ErrorCode(), refused.EnhancedStatusCode())
	}
	return errors.New("the SMTP server did not accept the email")
}

// Check connects and authenticates to the SMTP server as domain. If to is not empty, it also sends a test email.
func (m Mail) Check(ctx context.Context, domain, to string) error {
	if to != "" {
		return m.send(ctx, email{id: rand.Text(), to: to, subject: "Test email from " + domain, text: "Kith can send email from this server."}, domain)
	}
	client, err := m.client(ctx, domain)
	if err != nil {
		return err
	}
	if err := client.DialWithContext(ctx); err != nil {
		return err
	}
	return client.Close()
}

// client returns an SMTP client whose connection is closed when ctx ends, even if the server hangs.
func (m Mail) client(ctx context.Context, domain string) (*mail.Client, error) {
	const tlsPort = 465
	host, port, err := m.address()
	if err != nil {
		return nil, err
	}
	options := []mail.Option{
		mail.WithPort(port),
		mail.WithHELO(domain),
		mail.WithDialContextFunc(func(_ context.Context, network, address string) (net.Conn, error) {
			c, err := new(net.Dialer).DialContext(ctx, network, address)
			if err != nil {
				return nil, err
			}
			context.AfterFunc(ctx, func() { _ = c.Close() }) // The connection may already be closed.
			if port == tlsPort {
				return tls.Client(c, &tls.Config{ServerName: host}), nil
			}
			return c, nil
		}),
	}
	switch {
	case port == tlsPort:
		options = append(options, mail.WithTLSPolicy(mail.NoTLS)) // The dialer already uses TLS.
	case ratelimit.IsLoopback(host): // Loopback traffic cannot be intercepted, and certificates do not cover it.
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
	l.Auth = smtp.LoginAuth(l.User, l.Password, server.Name, local)
	if slices.Contains(server.Auth, "PLAIN") {
		l.Auth = smtp.PlainAuth("", l.User, l.Password, server.Name, local)
	}
	return l.Auth.Start(server)
}

// MailboxPath is the URL path at which a development server shows its Mailbox.
const MailboxPath = "/dev/codes"

// maxMailboxCodes limits a Mailbox to about one screen of codes.
const maxMailboxCodes = 20

// A Mailbox captures verification codes on a development server, in place of email and SMS delivery.
type Mailbox struct {
	Terminal io.Writer // if not nil, each code is also printed here; must not be a log

	mu    sync.Mutex // guards codes
	codes []Code     // newest first
}

// A Code is a verification code captured by a Mailbox.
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

// Codes returns the captured codes, newest first. It is safe to call on a nil Mailbox.
func (m *Mailbox) Codes() []Code {
	if m == nil {
		return []Code{}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return append([]Code{}, m.codes...)
}

// Text returns the captured codes as a plain-text page.
func (m *Mailbox) Text() string {
	text := "This development server does not send email or SMS. Verification codes appear here, newest first.\n\n"
	for _, c := range m.Codes() {
		text += c.String()
	}
	return text
}
