package signin

import (
	"crypto/hmac"
	"encoding/binary"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

// The ways in which a code travels.
const (
	byMail = "mail"
	bySMS  = "sms"
	byCall = "call"
)

const (
	// maxAddressBytes is the longest mail address that SMTP carries.
	maxAddressBytes = 254
	// prefixBytes is the plus and the digits that say which range a number is in.
	prefixBytes = 7
	// maxFailed bounds the codes from the reserve that a service has failed to deliver to one name; then there is
	// one in each failedPause. So a number that takes no codes gets no more of the reserve than one that does.
	maxFailed   = 3
	failedPause = time.Hour
)

// mailAddress has only ASCII and no quotes, comments or routes. Then the address that gets the code is
// the one whose hash is stored, whatever a mail server makes of the rest.
var mailAddress = regexp.MustCompile(`^[\w'+=-]+(\.[\w'+=-]+)*@[a-zA-Z0-9-]+(\.[a-zA-Z0-9-]+)+$`)

// simNotes are equally long, so that a challenge says nothing about a number.
var simNotes = map[bool]string{false: "old", true: "new"}

var separators = strings.NewReplacer("(0)", "", " ", "", "-", "", "(", "", ")", "", ".", "")

// address returns a mail address or a phone number in its one spelling, and the credential for it.
func (rq *request) address(text string) (string, *pb.Credential, error) {
	text = strings.Trim(text, " ")
	if len(text) > maxAddressBytes {
		return "", nil, entity.Errorf(entity.TooLarge, "an address has at most %d characters", maxAddressBytes)
	}
	if mailAddress.MatchString(text) {
		to := strings.ToLower(text)
		label := fmt.Sprintf("%.1s…%.40s", to, to[strings.IndexByte(to, '@'):])
		return to, &pb.Credential{Method: pb.Credential_MAIL, Name: rq.sealed("mail address", to), Label: label}, nil
	}
	to := separators.Replace(text)
	digits, ok := entity.ParsePhoneNumber(to)
	if !ok {
		return "", nil, entity.Errorf(entity.Invalid, "enter a mail address, or a phone number that begins with + and the country")
	}
	return to, &pb.Credential{Method: pb.Credential_PHONE, Name: rq.Secret.HashPhone(rq.Number, digits), Label: to[:3] + "…" + to[len(to)-2:]}, nil
}

// canSend reports whether codes can travel in a way.
func (rq *request) canSend(by string) bool {
	if by == byMail {
		return rq.Mail.Server != "" || rq.Mailbox != nil
	}
	return (rq.Phone.URL != "" || rq.Mailbox != nil) && (by == bySMS || rq.Phone.CallsFrom != "")
}

func (rq *request) sendCode(req *pb.SendCodeRequest) (*pb.SendCodeResponse, error) {
	to, c, err := rq.address(req.To)
	if err != nil {
		return nil, err
	}
	t, cm := rq.ticket(pb.Ticket_CODE, challenge(c)), codeMessage{To: to, By: byMail}
	costs := []budget{rq.tenantBudget(mailedCodes, "mails")}
	resp := &pb.SendCodeResponse{ExpiresIn: uint32(ticketTTLs[t.Use] / time.Second)}
	if c.Method == pb.Credential_PHONE {
		t.Notes, costs = []string{to[:prefixBytes]}, []budget{rq.prefixBudget(to[:prefixBytes]), rq.tenantBudget(paidCodes, "SMS and calls")}
		if cm.By = bySMS; req.Call {
			cm.By, resp.Caller = byCall, rq.Phone.CallsFrom
		}
		if all := rq.Phone.Countries; len(all) > 0 && !slices.ContainsFunc(all, func(country string) bool { return strings.HasPrefix(to, country) }) {
			return nil, entity.Errorf(entity.Denied, "this server sends no codes to that country")
		}
	}
	if !rq.canSend(cm.By) {
		return nil, entity.Errorf(entity.Unsupported, "this server sends no codes by %s", cm.By)
	}
	begun, scarce, err := rq.allow(t.Proves, req.Ticket, costs)
	if err != nil {
		return nil, err
	}
	sent := sentBefore(t.Proves, begun)
	if resp.RetryIn = begun.RetryIn; begun.LongId != 0 {
		t.Proves.Id, t.LongCode, resp.LongCode, cm.long = begun.LongId, true, true, true
		if cm.By == byCall {
			cm.By, resp.Caller = bySMS, ""
		}
	}
	var got receipt
	if cm.Code = rq.code(t); !sent {
		got, err = rq.deliver(cm, req.Language)
	}
	if err != nil { // The budgets stay spent: a service that answers too late may have sent it, and charges for it.
		rq.withdrawAttempt(c.Name, t.Proves) // Nobody has the challenge, so nobody can guess.
		if _, free := errors.AsType[notSentError](err); free {
			rq.refund(scarce...) // Or whoever keeps the service busy could use it up.
		}
		return nil, err
	}
	if scarce != nil && !sent {
		rq.refund(rq.failureBudget(c.Name))
	}
	if c.Method == pb.Credential_PHONE {
		t.Notes = append(t.Notes, simNotes[got.NewSIMCard])
	}
	resp.Challenge = rq.tickets.seal(t)
	return resp, nil
}

// sentBefore reports whether the attempt has joined an earlier long code.
func sentBefore(p *pb.VerifiedProof, begun *pb.BeginAttemptResponse) bool {
	return begun.LongId != 0 && begun.LongId != p.Id
}

// allow counts a code against all limits. When strangers have used up what all share, nothing is written any
// more, and known devices have a reserve.
// scarce has the reserve of urgent names and a failure of this name, if the code is from that reserve.
func (rq *request) allow(p *pb.VerifiedProof, ticket string, shared []budget) (begun *pb.BeginAttemptResponse, scarce []budget, err error) {
	if err := rq.spend(rq.addressBudget()); err != nil {
		return nil, nil, err
	}
	device, known, urgent, err := rq.requestingDevice(p.Credential, ticket)
	if err != nil {
		return nil, nil, err
	}
	total := shared[len(shared)-1]
	if err = rq.spend(shared...); err != nil && known {
		shared = []budget{total.reserve("known devices")}
		err = rq.spend(shared...)
	}
	if err != nil && urgent { // Unknown devices share the few codes of a name, so one account cannot use this up.
		scarce = []budget{total.reserve("urgent names"), rq.failureBudget(p.Credential.Name)}
		shared, known = scarce, false
		err = rq.spend(shared...)
	}
	if err != nil {
		return nil, nil, err
	}
	begun, err = rq.beginAttempt(p.Credential.Name, p, device, known)
	if err != nil || sentBefore(p, begun) {
		rq.refund(shared...)
	}
	return begun, scarce, err
}

// requestingDevice returns as which device a code is counted, and whether its account knows that one. All who have
// passed the first step count as one known device of the recovery address. urgent means that a week is
// running in which the name may have to take its account back, and a thief has made all its devices unknown.
func (rq *request) requestingDevice(c *pb.Credential, ticket string) (device string, known, urgent bool, err error) {
	if ticket == "" {
		at, err := rq.lookUp(c)
		return rq.device, at.GetKnown(), len(at.former) > 0 || at.GetUrgent(), err
	}
	t, err := rq.redeem(ticket, pb.Ticket_SECOND)
	if err != nil {
		return "", false, false, err
	}
	at, err := rq.loadAccount(t.UserId)
	return "of " + t.UserId, pb.FindCredential(at.GetCredentials(), pb.Credential_RECOVERY_MAIL, c.Name) != nil, false, err
}

// code returns the code of a challenge: a keyed hash of its name, its id, its device and its time. A long
// one is the same for all devices.
func (rq *request) code(t *pb.Ticket) string {
	if t.LongCode {
		n := binary.BigEndian.Uint64(rq.tickets.derive("long code", &pb.Ticket{Proves: t.Proves}))
		return fmt.Sprintf("%04d %04d %04d %04d", n/1e12%1e4, n/1e8%1e4, n/1e4%1e4, n%1e4)
	}
	of := &pb.Ticket{Proves: t.Proves, Device: t.Device, Until: t.Until}
	return fmt.Sprintf("%06d", binary.BigEndian.Uint64(rq.tickets.derive("code", of))%1_000_000)
}

// checkCode says whether a code is right only after the guess was counted durably.
func (rq *request) checkCode(t *pb.Ticket, answer string) (*pb.VerifiedProof, error) {
	right := hmac.Equal([]byte(separators.Replace(answer)), []byte(separators.Replace(rq.code(t))))
	tried, err := call[*pb.TryCodeResponse](rq, rq.as(""), &pb.TryCodeRequest{Name: t.Proves.Credential.Name, Id: t.Proves.Id, Right: right})
	switch {
	case err != nil:
		return nil, err
	case !right:
		return nil, entity.Errorf(entity.Denied, "this code is not right")
	case tried.First && len(t.Notes) > 0:
		rq.refund(rq.prefixBudget(t.Notes[0]))
	}
	t.Proves.WrongTries, t.Proves.NewSimCard = tried.WrongTries, slices.Contains(t.Notes, simNotes[true])
	return t.Proves, nil
}

// beginAttempt counts an attempt at a name.
func (rq *request) beginAttempt(name string, p *pb.VerifiedProof, device string, known bool) (*pb.BeginAttemptResponse, error) {
	return call[*pb.BeginAttemptResponse](rq, entity.Caller{Tenant: rq.Number, Device: device}, &pb.BeginAttemptRequest{Name: name, Id: p.Id, Method: p.Credential.Method, Known: known})
}

// withdrawAttempt takes an attempt back, and returns how many others there were.
func (rq *request) withdrawAttempt(name string, p *pb.VerifiedProof) uint32 {
	left, _ := call[*pb.WithdrawAttemptResponse](rq, rq.as(""), &pb.WithdrawAttemptRequest{Name: name, Id: p.Id}) // If it fails, the attempt counts.
	return left.GetOthers()
}
