package signin

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	feature "kith.example/actors/feature/identity/signin"
	"kith.example/actors/pb"
	"kith.example/internal/legal/processors"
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

// lifetime returns how long the code is valid.
func (m codeMessage) lifetime() time.Duration {
	if m.long {
		return feature.LongCodeTTL
	}
	return ticketTTLs[pb.Ticket_CODE]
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
			return rq.smtp.send(ctx, email{id: rand.Text(), to: cm.To, subject: fmt.Sprintf(words.subject, cm.Code, rq.host()), text: cm.Text}, rq.host())
		})
	case cm.By == bySMS && rq.Phone.Twilio.IsSet():
		if err := processors.Phone.Admit(cm); err != nil {
			return got, err
		}
		return got, rq.callUpstream(rq.phoneUpstream, func(ctx context.Context) error { return rq.Phone.Twilio.send(ctx, rq.twilio, cm) })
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
//
// The email with the code names the requester before anyone has signed in. A later warning would go to a mailbox
// that an attacker has just read.
func (rq *request) origin() string {
	parts := []string{"", rq.GeoIP.find(rq.From).city(), rq.network()}
	for _, name := range systems {
		if strings.HasPrefix(strings.ToLower(rq.installation.GetOs()), strings.ToLower(name)) {
			parts[0] = name
		}
	}
	return strings.Join(slices.DeleteFunc(parts, func(p string) bool { return p == "" }), ", ")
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
