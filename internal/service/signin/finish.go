package signin

import (
	"cmp"
	"crypto/rand"
	"encoding/base32"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
	"kith.example/gateway/ratelimit"
	"kith.example/internal/intrusion"
)

// An account is the result of looking up a login name. Its user is empty if there is no such account.
type account struct {
	user   string
	stale  string   // a previous owner whose release of the name is still in flight
	former []string // users whose accounts the name may be able to recover
	// barred is non-nil if the name cannot currently be used for another account.
	barred error
	*pb.GetLoginStateResponse
}

// loadAccount returns a user's sign-in state. It does the same work for an empty userID, so that timing
// does not reveal whether an account exists.
func (rq *request) loadAccount(userID string) (account, error) {
	who := rq.as(userID)
	if userID == "" {
		who = ratelimit.AnonymousCaller(rq.Number, rq.From)
	}
	seen, err := call[*pb.GetLoginStateResponse](rq, who, &pb.GetLoginStateRequest{})
	return account{user: userID, GetLoginStateResponse: seen}, err
}

// lookUp returns the account that owns c.
func (rq *request) lookUp(c *pb.Credential) (found account, err error) {
	holder, err := call[*pb.NameHolderResponse](rq, ratelimit.AnonymousCaller(rq.Number, rq.From), &pb.NameHolderRequest{Name: c.Name})
	if err != nil {
		return account{}, err
	}
	defer func() { found.former = holder.FormerUserIds }()
	switch at, err := rq.loadAccount(holder.UserId); {
	case err != nil || pb.FindCredential(at.Credentials, c.Method, c.Name) != nil:
		return at, err
	case holder.BarredUntil != 0:
		return account{barred: errCredentialBarred.With(user.TimeLabel(holder.BarredUntil))}, nil
	case at.Erased: // The erasure has not reached the name's entity yet, and may still bar it.
		return account{stale: holder.UserId, barred: errCredentialBeingReleased}, nil
	case holder.Reserved:
		return account{}, nil
	}
	return account{stale: holder.UserId}, nil
}

// recoveryOption is an account that a former credential can recover.
type recoveryOption struct {
	user string
	*pb.FormerName
}

// lookUpWithRecovery is like lookUp, but for a verified credential. It also returns the accounts that the
// credential can recover, in the order in which they added it. If one of those accounts is suspended
// or underage, the credential is barred.
func (rq *request) lookUpWithRecovery(c *pb.Credential) (at account, ways []recoveryOption, err error) {
	if at, err = rq.lookUp(c); err != nil {
		return at, nil, err
	}
	for _, id := range at.former {
		left, err := rq.loadAccount(id)
		switch {
		case err != nil:
			return at, nil, err
		case left.Erased && at.user == "" && at.barred == nil:
			at.barred = errCredentialBeingReleased
		case left.KeptOut && at.user == "" && id != rq.Caller.User:
			at.barred = errCredentialFromRestrictedAccount
		}
		if left.Former.GetCredential().GetName() == c.Name {
			ways = append(ways, recoveryOption{id, left.Former})
		}
	}
	return at, ways, nil
}

// chosenAccount returns the user whose account req asks to recover, or "" if no option matches. It
// defaults to the account that added the credential first, so that a retry selects the same account.
func chosenAccount(req *pb.FinishSignInRequest, ways []recoveryOption) string {
	for _, w := range ways {
		named := (req.UserId == "" || req.UserId == w.user) && (req.AddedAt == 0 || req.AddedAt == w.Credential.AddedAt)
		if req.Reclaim && !req.IgnoreFormer && named {
			return w.user
		}
	}
	return ""
}

// canRelease reports whether another user may take c from the account. Only a dormant account's phone
// number qualifies, because the carrier may have reassigned it.
func (a account) canRelease(c *pb.Credential) bool {
	return c.Method == pb.Credential_PHONE && a.GetDormant()
}

// signInAttempt holds a request's verified proofs and the account that they identify.
type signInAttempt struct {
	user          string // empty while a QR code awaits approval
	first, second *pb.VerifiedProof
	create        bool
	offer         *pb.FormerOffer // set if the user must first choose an account
	reclaim       bool
	replaces      string               // with reclaim, the user who loses the credential
	admitted      bool                 // the identity provider vouches for the person, who needs no invitation
	invitation    *pb.SignUpInvitation // with create, the invitation to redeem
	claimedMail   string               // the login name of the email address that a team's provider claims, even if it is unverified
}

func (rq *request) finish(req *pb.FinishSignInRequest) (*pb.FinishSignInResponse, error) {
	if err := user.ValidateDevice(rq.installation.Model, rq.installation.Os, rq.installation.App,
		rq.installation.NetworkType, rq.installation.Carrier); err != nil {
		return nil, err // Fail before a login name is reserved.
	}
	if req.Reclaim && req.SignUp {
		return nil, entity.ErrFieldInvalid.With("reclaim", "cannot be combined with sign_up")
	}
	in, err := rq.authenticate(req)
	if err != nil {
		return nil, err
	}
	in.reclaim = in.reclaim || req.Reclaim
	if in.reclaim && req.UserId != "" && in.user != req.UserId {
		return nil, errCredentialAccountMismatch
	}
	if in.offer != nil {
		return &pb.FinishSignInResponse{Next: &pb.FinishSignInResponse_Former{Former: in.offer}}, nil
	}
	if in.user == "" {
		return &pb.FinishSignInResponse{Next: &pb.FinishSignInResponse_Link{Link: rq.link(in.first)}}, nil
	}
	from := rq.GeoIP.find(rq.From)
	entered, err := call[*pb.SignInDeviceResponse](rq, rq.as(in.user), &pb.SignInDeviceRequest{
		First:       in.first,
		Second:      in.second,
		Create:      in.create,
		Invitation:  in.invitation,
		Reclaim:     in.reclaim,
		Replaces:    in.replaces,
		Model:       rq.installation.Model,
		Os:          rq.installation.Os,
		App:         rq.installation.App,
		NetworkType: rq.installation.NetworkType,
		Carrier:     rq.installation.Carrier,
		Network:     rq.network(),
		City:        from.city(),
		Region:      from.region(),
		DataCentre:  from.Anonymous || slices.Contains(rq.DataCentres, fmt.Sprint("AS", from.ASN)),
		SessionAges: rq.sessionAges,
	})
	if err != nil {
		return nil, err
	}
	resp := &pb.FinishSignInResponse{Created: entered.Created, Dormant: entered.Dormant}
	if more := entered.SecondFactor; more != nil {
		t := rq.ticket(pb.Ticket_SECOND, in.first)
		t.UserId = in.user
		if in.reclaim {
			t.Notes = []string{in.replaces}
		}
		more.Ticket = rq.tickets.seal(t)
		resp.Next = &pb.FinishSignInResponse_SecondFactor{SecondFactor: more}
	}
	if entered.IssuedAt == 0 {
		return resp, nil
	}
	rq.recordEvent(intrusion.SignedIn, in.user)
	rq.importName(in.user, in.first.Assertion)
	tokens, err := rq.tokens(
		&pb.Ticket{
			Use:           pb.Ticket_REFRESH,
			UserId:        in.user,
			Device:        rq.device,
			Proves:        &pb.VerifiedProof{Id: in.first.Id},
			SessionCutoff: entered.SessionCutoff,
			SessionStart:  entered.SessionStart,
		},
		entered.IssuedAt,
		entered.AccessUntil,
		req.Cookie,
	)
	resp.Next = &pb.FinishSignInResponse_Tokens{Tokens: tokens}
	return resp, err
}

// authenticate verifies a request's proof and identifies the user.
func (rq *request) authenticate(req *pb.FinishSignInRequest) (signInAttempt, error) {
	if req.Ticket != "" {
		t, err := rq.redeem(req.Ticket, pb.Ticket_SECOND)
		if err != nil {
			return signInAttempt{}, err
		}
		second, err := rq.checkFor(t.UserId, t.Proves.Credential, req.Proof)
		return signInAttempt{user: t.UserId, first: t.Proves, second: second, reclaim: len(t.Notes) > 0, replaces: cmp.Or(t.Notes...)}, err
	}
	if rq.tickets.open(req.Proof.GetChallenge()).GetUse() == pb.Ticket_RESET_LINK {
		return rq.byResetLink(req.Proof)
	}
	if req.Proof.GetChallenge() == "" {
		in, err := rq.byPassword(req)
		if err == nil && req.RequestId != "" { // A password has no challenge ID, so use the request ID to detect retries.
			in.first.Id = binary.BigEndian.Uint64(rq.tickets.mac("proof", fmt.Appendf(nil, "%q %q %q", rq.device, in.user, req.RequestId)))
		}
		return in, err
	}
	in, err := rq.check(req.Proof, "", pb.Ticket_CODE, pb.Ticket_PASSKEY, pb.Ticket_PROVIDER, pb.Ticket_WAIT)
	if err != nil || in.user != "" {
		return in, err
	}
	c := in.first.Credential
	at, ways, err := rq.lookUpWithRecovery(c)
	// Accounts that added the credential later may be an attacker's.
	if held := pb.FindCredential(at.GetCredentials(), c.Method, c.Name); held != nil && req.UserId == "" {
		ways = slices.DeleteFunc(ways, func(w recoveryOption) bool { return w.Credential.AddedAt > held.AddedAt })
	}
	if err == nil && at.user == "" && at.barred == nil && len(ways) == 0 && !req.Reclaim {
		at.user, err = rq.findByProviderEmail(in)
	}
	back := chosenAccount(req, ways)
	in.user = at.user
	switch {
	case back != "":
		return signInAttempt{user: back, first: in.first, replaces: cmp.Or(at.user, at.stale)}, nil
	case !req.Reclaim && !req.IgnoreFormer && len(ways) > 0:
		offer := &pb.FormerOffer{OtherAccount: at.user != ""}
		for _, w := range ways {
			offer.Accounts = append(offer.Accounts, &pb.FormerOffer_Account{AddedAt: w.Credential.AddedAt, LeftAt: w.LeftAt})
		}
		return signInAttempt{offer: offer}, nil
	case err != nil, c.Method == pb.Credential_OTHER_DEVICE, at.user != "" && !(req.SignUp && at.canRelease(c)):
		return in, err
	case req.Reclaim && req.UserId != "" && len(ways) > 0:
		return in, errCredentialAccountMismatch
	case req.Reclaim:
		return in, errNoAccountToRecover
	case at.barred != nil:
		return in, at.barred
	}
	if in.invitation, err = rq.requireInvitation(req.Invitation, in.admitted); err != nil {
		return in, err
	}
	if err := rq.routeSignUp(c, req.Proof.Challenge); err != nil {
		return in, err
	}
	held, err := call[*pb.ClaimLoginNameResponse](rq, rq.as(rq.newUserID(c.Name, rand.Text())), &pb.ClaimLoginNameRequest{
		Name:     c.Name,
		Replaces: cmp.Or(at.user, at.stale),
		Reserve:  true,
	})
	in.user = held.GetUserId()
	in.create = true
	return in, err
}

// userIDChars is the length of a generated user ID. Its 60 bits exceed the size of a user number, so a
// longer ID would not reduce collisions.
const userIDChars = 12

// IsGeneratedID reports whether id has the form of the IDs that users get when they sign up.
func IsGeneratedID(id string) bool {
	return len(id) == userIDChars && strings.Trim(id, "abcdefghijklmnopqrstuvwxyz234567") == ""
}

// newUserID derives an opaque ID for a user who signs up with a login name. The ID is in the name's shard, so that
// signing in needs only one replica set. Finding it takes 64 attempts on average.
//
// An index of names in the account's shard would also cover names that are added later, but a lookup would query
// all shards.
func (rq *request) newUserID(name, nonce string) string {
	shard := entity.Name(rq.Number, name).Shard()
	for attempt := 0; ; attempt++ {
		sum := rq.tickets.mac("user", fmt.Appendf(nil, "%q %q %q %d", rq.device, name, nonce, attempt))
		id := strings.ToLower(base32.StdEncoding.EncodeToString(sum)[:userIDChars])
		if entity.User(rq.Number, id).Shard() == shard {
			return id
		}
	}
}

// check verifies the answer to a challenge. The result identifies a user only for a passkey.
func (rq *request) check(proof *pb.Proof, userID string, uses ...pb.Ticket_Use) (in signInAttempt, err error) {
	t, err := rq.redeem(proof.GetChallenge(), uses...)
	if err != nil {
		return in, err
	}
	switch t.Use {
	case pb.Ticket_PASSKEY:
		return rq.checkPasskey(t, proof.Answer, userID)
	case pb.Ticket_CODE:
		in.first, err = rq.checkCode(t, proof.Answer)
	case pb.Ticket_NEW_PASSKEY:
		in.first, err = rq.checkNewPasskey(t, proof.Answer)
	case pb.Ticket_PROVIDER:
		return rq.checkProvider(t, proof.Answer)
	case pb.Ticket_WAIT, pb.Ticket_APPROVAL:
		in.first = t.Proves
	}
	return in, err
}

// checkFor verifies an additional proof for a known user. A password is compared with the second password
// if the user has one. Guesses are limited separately for each first factor, so that an attacker with one
// credential cannot block sign-in with the recovery credential. first may be nil.
func (rq *request) checkFor(userID string, first *pb.Credential, proof *pb.Proof) (*pb.VerifiedProof, error) {
	if proof.GetChallenge() != "" {
		in, err := rq.check(proof, userID, pb.Ticket_CODE, pb.Ticket_PASSKEY, pb.Ticket_PROVIDER)
		return in.first, err
	}
	at, err := rq.loadAccount(userID)
	if err != nil {
		return nil, err
	}
	way := cmp.Or(pb.FindCredential(at.Credentials, pb.Credential_SECOND_PASSWORD, "").GetMethod(), pb.Credential_PASSWORD)
	after := ""
	if first.GetMethod() != pb.Credential_OTHER_DEVICE { // Each QR link has a new name, which would reset the limit.
		after = first.GetName()
	}
	counter := rq.guessCounter(entity.User(rq.Number, userID), way, "of "+userID+" after "+after)
	return rq.checkPassword(counter, at, way, proof.GetAnswer())
}

func (rq *request) reset(req *pb.ResetSignInRequest) (*pb.ResetSignInResponse, error) {
	t, err := rq.redeem(req.Ticket, pb.Ticket_SECOND)
	if err != nil {
		return nil, err
	}
	asked, err := call[*pb.AskResetResponse](rq, rq.as(t.UserId), &pb.AskResetRequest{First: t.Proves})
	return &pb.ResetSignInResponse{ResetAt: asked.GetResetAt(), NumberOnly: asked.GetNumberOnly()}, err
}
