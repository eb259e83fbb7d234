package signin

import (
	"crypto/hmac"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/phonenumber"
	"kith.example/internal/intrusion"
)

// Delivery methods for verification codes.
const (
	byMail = "mail"
	bySMS  = "sms"
	byCall = "call"
)

// deliveryNames names the delivery methods in error messages.
var deliveryNames = map[string]string{byMail: "email", bySMS: "SMS", byCall: "phone call"}

const (
	// prefixBytes is the length of a number range's prefix: the plus sign and six digits.
	prefixBytes = 7
	// maxFailed limits failed deliveries from a reserve to one recipient. After that, one attempt is
	// allowed per failedPause, so that an unreachable number cannot drain the reserve.
	maxFailed   = 3
	failedPause = time.Hour
)

// Indexes into the Notes of a code's ticket.
const (
	notePrefix     = iota // the number prefix whose budget is refunded when the code is redeemed, or ""
	noteUnredeemed        // non-empty if redeeming the code refunds the unredeemed budget
	noteSIM               // a value of simNotes
	codeNotes             // with regions, a phone number's ticket has its region at this index
)

// simNotes have equal lengths, so that the length of a challenge reveals nothing about a number.
var simNotes = map[bool]string{false: "old", true: "new"}

// canSend reports whether a delivery method is configured.
func (rq *request) canSend(by string) bool {
	if by == byMail {
		return rq.Mail.Server != "" || rq.Mailbox != nil
	}
	return (rq.Phone.IsSet() || rq.Mailbox != nil) && (by == bySMS || rq.Phone.CallsFrom != "")
}

// pendingCode holds the state of one sendCode request.
type pendingCode struct {
	credential *pb.Credential
	ticket     *pb.Ticket
	message    codeMessage
	language   string
	reply      *pb.SendCodeResponse
	// foreignNumber is true for a phone number of another region, which gets a code only if it has an account here.
	foreignNumber bool
}

// sendCode sends a verification code, or demands a proof of work if too many codes were not redeemed.
func (rq *request) sendCode(req *pb.SendCodeRequest) (*pb.SendCodeResponse, error) {
	code, err := rq.newCode(req)
	if err != nil {
		return nil, err
	}
	if err := rq.spend(rq.addressBudget()); err != nil {
		return nil, err
	}
	switch c := code.credential; {
	case req.ProofOfWork != "":
		if err := rq.checkProofOfWork(c, req.ProofOfWork); err != nil {
			return nil, err
		}
	case rq.spend(rq.unredeemedBudget(c)) == nil:
		code.ticket.Notes[noteUnredeemed] = "1"
	default:
		rq.refund(rq.addressBudget()) // Charge the follow-up request that carries the solution instead.
		rq.countCode(c, codeChallenged)
		work, err := rq.newProofOfWork(c)
		return &pb.SendCodeResponse{ProofOfWork: work}, err
	}
	who, err := rq.findRequester(code.credential, req.Ticket)
	if err != nil {
		return nil, err
	}
	if paid := rq.payForCode(code, who); paid != nil {
		err = rq.sendPaid(code, who, paid)
	} else {
		err = rq.sendIfRegistered(code, who)
	}
	if err != nil {
		return nil, err
	}
	code.reply.Challenge = rq.tickets.seal(code.ticket)
	return code.reply, nil
}

// newCode validates the recipient and the delivery method of a request.
func (rq *request) newCode(req *pb.SendCodeRequest) (*pendingCode, error) {
	to, c, err := rq.address(req.To)
	if err != nil {
		return nil, err
	}
	code := &pendingCode{
		credential: c, ticket: rq.ticket(pb.Ticket_CODE, rq.addressChallenge(to, c), make([]string, codeNotes)...),
		message: codeMessage{To: to, By: byMail}, language: req.Language,
		reply: &pb.SendCodeResponse{ExpiresIn: uint32(ticketTTLs[pb.Ticket_CODE] / time.Second)},
	}
	code.ticket.Notes[noteSIM] = simNotes[false]
	if err := rq.routeCode(req, code); err != nil {
		return nil, err
	}
	if c.Method == pb.Credential_PHONE {
		code.message.By = bySMS
		if req.Call {
			code.message.By = byCall
			code.reply.Caller = rq.Phone.CallsFrom
		}
		if all := rq.Phone.Countries; len(all) > 0 && !slices.ContainsFunc(all, func(country string) bool { return strings.HasPrefix(to, country) }) {
			return nil, errPhoneCountryNotSupported
		}
	}
	if !rq.canSend(code.message.By) {
		return nil, errCodeDeliveryNotSupported.With(entity.Label{Value: code.message.By, Text: deliveryNames[code.message.By]})
	}
	return code, nil
}

// requester describes the device that asks for a code, and the recipient's account.
type requester struct {
	device     string // the device that the attempt is counted for
	known      bool   // the device has signed in to the account before
	registered bool   // the recipient has an account, or can recover one
	urgent     bool   // the recipient has at most a week to undo a change to the account
}

// findRequester looks up the recipient's account. With a second-factor ticket, all devices count as
// one known device of the recovery address.
//
// It runs before the code budgets apply, because a known device can use a reserve. Only the limit per IP address
// applies before any entity is read.
func (rq *request) findRequester(c *pb.Credential, ticket string) (requester, error) {
	if ticket == "" {
		at, err := rq.lookUp(c)
		former := len(at.former) > 0
		return requester{device: rq.device, known: at.GetKnown(), registered: former || at.user != "", urgent: former || at.GetUrgent()}, err
	}
	t, err := rq.redeem(ticket, pb.Ticket_SECOND)
	if err != nil {
		return requester{}, err
	}
	at, err := rq.loadAccount(t.UserId)
	recovery := pb.FindCredential(at.GetCredentials(), pb.Credential_RECOVERY_MAIL, c.Name) != nil
	return requester{device: "of " + t.UserId, known: recovery, registered: recovery}, err
}

// payForCode spends the general budgets, or else the reserve for known devices. It returns the
// budgets that it has spent, or nil. Registered recipients also use the general budgets first;
// otherwise the remaining balance would reveal them.
func (rq *request) payForCode(code *pendingCode, who requester) []budget {
	if code.foreignNumber {
		return nil
	}
	daily := rq.dailyBudget(code.credential)
	general := []budget{daily}
	prefix := ""
	if code.credential.Method == pb.Credential_PHONE {
		prefix = code.message.To[:prefixBytes]
		general = append(general, rq.prefixBudget(prefix))
	}
	if rq.spend(general...) == nil {
		code.ticket.Notes[notePrefix] = prefix
		return general
	}
	if b := daily.reserve(knownDevices); who.known && rq.spend(b) == nil {
		return []budget{b}
	}
	return nil
}

// sendPaid sends a code, and reports a failed delivery. The budgets stay spent after a failure,
// because a gateway that answers too late may still send the code and charge for it.
func (rq *request) sendPaid(code *pendingCode, who requester, paid []budget) error {
	isNew, err := rq.beginCode(code, who.device, who.known)
	if !isNew {
		rq.refund(paid...)
		return err
	}
	if err = rq.deliverCode(code); err != nil {
		rq.withdrawAttempt(code.credential.Name, code.ticket.Proves) // The challenge is never returned, so the code cannot be guessed.
	}
	return err
}

// sendIfRegistered handles a request when the general budgets are exhausted, or for a number of another
// region. To hide who has an account, it counts an attempt for every recipient, always takes as long as
// the slowest delivery, and reports neither a failed delivery nor an empty reserve.
//
// Sending in the background would answer sooner, but would lose the SMS gateway's warning of a SIM swap.
func (rq *request) sendIfRegistered(code *pendingCode, who requester) error {
	code.reply.ExistingAccountsOnly = true
	// Treat every device as unknown, so that they share one attempt limit and one account cannot drain a
	// reserve.
	isNew, err := rq.beginCode(code, who.device, false)
	if err != nil {
		return err
	}
	slowest := rq.after(rq.upstreamTimeout())
	if isNew && !rq.deliverFromReserve(code, who) && code.ticket.LongCode {
		rq.withdrawAttempt(code.credential.Name, code.ticket.Proves) // Otherwise later requests would reuse the unsent code.
	}
	<-slowest
	return nil
}

// deliverFromReserve delivers a code if a reserve pays for it, and reports whether it was delivered.
func (rq *request) deliverFromReserve(code *pendingCode, who requester) bool {
	daily := rq.dailyBudget(code.credential)
	failures := rq.failureBudget(code.credential.Name)
	from := daily.reserve(existingAccounts)
	paid := who.registered && rq.spend(from, failures) == nil
	if !paid && who.urgent {
		from = daily.reserve(urgentAccounts)
		paid = rq.spend(from, failures) == nil
	}
	if !paid {
		if who.registered || !code.foreignNumber { // Otherwise no budget is to blame.
			rq.countCode(code.credential, codeWithheld)
		}
		return false
	}
	err := rq.deliverCode(code)
	if _, free := errors.AsType[notSentError](err); free {
		rq.refund(from, failures) // Otherwise keeping the gateway busy would drain the reserve.
	} else if err == nil {
		rq.refund(failures)
	}
	return err == nil
}

// beginCode counts an attempt for the recipient. isNew is false after an error, and if the attempt
// reuses a long code that was sent earlier.
func (rq *request) beginCode(code *pendingCode, device string, known bool) (isNew bool, err error) {
	t := code.ticket
	begun, err := rq.beginAttempt(code.credential.Name, t.Proves, device, known)
	if err != nil {
		rq.refundUnredeemed(t)
		return false, err
	}
	code.reply.RetryIn = begun.RetryIn
	if begun.LongId == 0 {
		return true, nil
	}
	isNew = begun.LongId == t.Proves.Id
	t.Proves.Id = begun.LongId
	t.LongCode = true
	code.reply.LongCode = true
	code.message.long = true
	if code.message.By == byCall {
		code.message.By, code.reply.Caller = bySMS, ""
	}
	return isNew, nil
}

func (rq *request) deliverCode(code *pendingCode) error {
	code.message.Code = rq.code(code.ticket)
	got, err := rq.deliver(code.message, code.language)
	if err != nil {
		rq.countCode(code.credential, codeFailed)
		// The code may still arrive, and a SIM swap was not ruled out.
		got.NewSIMCard = code.credential.Method == pb.Credential_PHONE
	} else {
		rq.countCode(code.credential, codeSent)
	}
	code.ticket.Notes[noteSIM] = simNotes[got.NewSIMCard]
	return err
}

func (rq *request) refundUnredeemed(t *pb.Ticket) {
	if t.Notes[noteUnredeemed] != "" {
		rq.refund(rq.unredeemedBudget(t.Proves.Credential))
	}
}

// code derives a challenge's verification code from a keyed hash of its credential, ID, device and expiry.
// A long code omits the device and expiry, so it is the same for all devices.
func (rq *request) code(t *pb.Ticket) string {
	if t.LongCode {
		n := binary.BigEndian.Uint64(rq.tickets.derive("long code", &pb.Ticket{Proves: t.Proves}))
		return fmt.Sprintf("%04d %04d %04d %04d", n/1e12%1e4, n/1e8%1e4, n/1e4%1e4, n%1e4)
	}
	of := &pb.Ticket{Proves: t.Proves, Device: t.Device, Until: t.Until}
	return fmt.Sprintf("%06d", binary.BigEndian.Uint64(rq.tickets.derive("code", of))%1_000_000)
}

// checkCode verifies a code, which may be typed in any script's digits. For a short code, it returns only
// after the guess is durably recorded.
func (rq *request) checkCode(t *pb.Ticket, answer string) (*pb.VerifiedProof, error) {
	right := hmac.Equal([]byte(phonenumber.Compact(answer)), []byte(phonenumber.Compact(rq.code(t))))
	if !right {
		rq.recordEvent(intrusion.CodeFailed, "")
	}
	if t.LongCode && !right { // The entity would reveal whether sendIfRegistered has withdrawn the attempt.
		return nil, errCodeIncorrect
	}
	tried, err := call[*pb.TryCodeResponse](rq, rq.as(""), &pb.TryCodeRequest{Name: t.Proves.Credential.Name, Id: t.Proves.Id, Right: right})
	switch {
	case err != nil:
		return nil, err
	case !right:
		return nil, errCodeIncorrect
	case tried.First:
		rq.countCode(t.Proves.Credential, codeRedeemed)
		rq.refundUnredeemed(t)
		if prefix := t.Notes[notePrefix]; prefix != "" {
			rq.refund(rq.prefixBudget(prefix))
		}
	}
	t.Proves.WrongTries = tried.WrongTries
	t.Proves.NewSimCard = t.Notes[noteSIM] == simNotes[true]
	return t.Proves, nil
}

// beginAttempt records a sign-in attempt for a login name, or fails if the limit is reached.
func (rq *request) beginAttempt(name string, p *pb.VerifiedProof, device string, known bool) (*pb.BeginAttemptResponse, error) {
	return call[*pb.BeginAttemptResponse](rq, entity.Caller{Tenant: rq.Number, Device: device}, &pb.BeginAttemptRequest{
		Name:   name,
		Id:     p.Id,
		Method: p.Credential.Method,
		Known:  known,
	})
}

// withdrawAttempt refunds an attempt, and returns the number of attempts still on record.
func (rq *request) withdrawAttempt(name string, p *pb.VerifiedProof) uint32 {
	left, _ := call[*pb.WithdrawAttemptResponse](rq, rq.as(""), &pb.WithdrawAttemptRequest{Name: name, Id: p.Id}) // On error, the attempt simply stays counted.
	return left.GetOthers()
}
