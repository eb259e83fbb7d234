package signin

import (
	"cmp"
	"crypto/rand"
	"encoding/base32"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
	"kith/gateway/ratelimit"
)

// An account is what a name leads to. Without a user it leads nowhere.
type account struct {
	user   string
	stale  string   // the user who has given the name up, if it does not know that yet
	former []string // the users whose accounts it may be able to bring back
	// barred says why the name cannot go to another account now, if it cannot.
	barred error
	*pb.GetLoginStateResponse
}

// loadAccount returns the account of a user. It does the same work if there is none.
func (rq *request) loadAccount(userID string) (account, error) {
	who := rq.as(userID)
	if userID == "" {
		who = ratelimit.AnonymousCaller(rq.Number, rq.From)
	}
	seen, err := call[*pb.GetLoginStateResponse](rq, who, &pb.GetLoginStateRequest{})
	return account{user: userID, GetLoginStateResponse: seen}, err
}

// lookUp returns the account that has a credential.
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
		return account{barred: entity.Errorf(entity.Denied, "this belonged to an account that was not allowed here; it can be used again from %s", user.FormatTime(holder.BarredUntil))}, nil
	case at.Erased: // The name has not heard of it yet, and may be about to be barred.
		return account{stale: holder.UserId, barred: errBeingDeleted()}, nil
	case holder.Reserved:
		return account{}, nil
	}
	return account{stale: holder.UserId}, nil
}

// recoveryOption is an account that one of its former credentials can take back.
type recoveryOption struct {
	user string
	*pb.FormerName
}

// lookUpWithRecovery is lookUp for a name that was proved. It also returns its ways back, to the account that got it first
// and then to later ones. If one of these users is kept out, the name is barred like their others.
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
			at.barred = errBeingDeleted()
		case left.KeptOut && at.user == "" && id != rq.Caller.User:
			at.barred = entity.Errorf(entity.Denied, "this belonged to an account that is not allowed here; it cannot be used for another one yet")
		}
		if left.Former.GetCredential().GetName() == c.Name {
			ways = append(ways, recoveryOption{id, left.Former})
		}
	}
	return at, ways, nil
}

// chosenAccount returns the user whose account a request wants to take back by one of its ways; empty: there is none. Unless it
// says which, that is the account that got the name first. So a repeat does not go on to the next one.
func chosenAccount(req *pb.FinishSignInRequest, ways []recoveryOption) string {
	for _, w := range ways {
		named := (req.UserId == "" || req.UserId == w.user) && (req.AddedAt == 0 || req.AddedAt == w.Credential.AddedAt)
		if req.Reclaim && !req.IgnoreFormer && named {
			return w.user
		}
	}
	return ""
}

func errOtherAccount() error {
	return entity.Errorf(entity.Conflict, "this belongs to another account")
}

func errBeingDeleted() error {
	return entity.Errorf(entity.Overloaded, "this belonged to an account that is being deleted; try again in a moment")
}

// canRelease reports whether somebody else may take a credential from the account: a number that may have a
// new owner.
func (a account) canRelease(c *pb.Credential) bool {
	return c.Method == pb.Credential_PHONE && a.GetDormant()
}

// signInAttempt holds the verified proofs of a request and the account that they lead to.
type signInAttempt struct {
	user          string // empty: nobody has approved the link yet
	first, second *pb.VerifiedProof
	create        bool
	offer         *pb.FormerOffer // they have to choose first
	takeBack      bool
	replaces      string // with takeBack: the user who loses the name
}

func (rq *request) finish(req *pb.FinishSignInRequest) (*pb.FinishSignInResponse, error) {
	if err := user.ValidateDevice(rq.installation.Model, rq.installation.Os, rq.installation.App); err != nil {
		return nil, err // Before a name is taken.
	}
	if req.Reclaim && req.SignUp {
		return nil, entity.Errorf(entity.Invalid, "a new account cannot be taken back: set reclaim or sign_up, not both")
	}
	in, err := rq.authenticate(req)
	if err != nil {
		return nil, err
	}
	if in.takeBack = in.takeBack || req.Reclaim; in.takeBack && req.UserId != "" && in.user != req.UserId {
		return nil, errOtherAccount()
	}
	if in.offer != nil {
		return &pb.FinishSignInResponse{Next: &pb.FinishSignInResponse_Former{Former: in.offer}}, nil
	}
	if in.user == "" {
		return &pb.FinishSignInResponse{Next: &pb.FinishSignInResponse_Link{Link: rq.link(in.first)}}, nil
	}
	from := rq.GeoIP.find(rq.From)
	entered, err := call[*pb.SignInDeviceResponse](rq, rq.as(in.user), &pb.SignInDeviceRequest{
		First: in.first, Second: in.second, Create: in.create, Reclaim: in.takeBack, Replaces: in.replaces,
		Model: rq.installation.Model, Os: rq.installation.Os, App: rq.installation.App,
		Network: rq.network(), City: from.city(), Region: from.region(), DataCentre: from.Anonymous || slices.Contains(rq.DataCentres, fmt.Sprint("AS", from.ASN)),
	})
	if err != nil {
		return nil, err
	}
	resp := &pb.FinishSignInResponse{Created: entered.Created, Dormant: entered.Dormant}
	if more := entered.SecondFactor; more != nil {
		t := rq.ticket(pb.Ticket_SECOND, in.first)
		if t.UserId = in.user; in.takeBack {
			t.Notes = []string{in.replaces}
		}
		more.Ticket, resp.Next = rq.tickets.seal(t), &pb.FinishSignInResponse_SecondFactor{SecondFactor: more}
	}
	if entered.IssuedAt == 0 {
		return resp, nil
	}
	tokens, err := rq.tokens(&pb.Ticket{Use: pb.Ticket_REFRESH, UserId: in.user, Device: rq.device, Proves: &pb.VerifiedProof{Id: in.first.Id}}, entered.IssuedAt, req.Cookie)
	resp.Next = &pb.FinishSignInResponse_Tokens{Tokens: tokens}
	return resp, err
}

// authenticate checks the proof of a request, and finds its user.
func (rq *request) authenticate(req *pb.FinishSignInRequest) (signInAttempt, error) {
	if req.Ticket != "" {
		t, err := rq.redeem(req.Ticket, pb.Ticket_SECOND)
		if err != nil {
			return signInAttempt{}, err
		}
		second, err := rq.checkFor(t.UserId, t.Proves.Credential, req.Proof)
		return signInAttempt{user: t.UserId, first: t.Proves, second: second, takeBack: len(t.Notes) > 0, replaces: cmp.Or(t.Notes...)}, err
	}
	if req.Proof.GetChallenge() == "" {
		in, err := rq.byPassword(req)
		if err == nil && req.RequestId != "" { // A password has no challenge by which a repeat could be known.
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
	if held := pb.FindCredential(at.GetCredentials(), c.Method, c.Name); held != nil && req.UserId == "" { // Later accounts may be a thief's.
		ways = slices.DeleteFunc(ways, func(w recoveryOption) bool { return w.Credential.AddedAt > held.AddedAt })
	}
	back := chosenAccount(req, ways)
	switch in.user = at.user; {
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
		return in, errOtherAccount()
	case req.Reclaim:
		return in, entity.Errorf(entity.NotFound, "this is in no account, and is the anchor of none that it has left")
	case at.barred != nil:
		return in, at.barred
	case !user.CreateUsers.Of(rq.Policy):
		return in, entity.Errorf(entity.Denied, "you have no account here, and this server lets nobody sign up")
	}
	held, err := call[*pb.ClaimLoginNameResponse](rq, rq.as(rq.newUserID(rand.Text())), &pb.ClaimLoginNameRequest{Name: c.Name, Replaces: cmp.Or(at.user, at.stale), Reserve: true})
	return signInAttempt{user: held.GetUserId(), first: in.first, create: true}, err
}

// newUserID returns an id that says nothing about its user. 60 bits are more than their number has.
func (rq *request) newUserID(from ...string) string {
	const chars = 12
	return strings.ToLower(base32.StdEncoding.EncodeToString(rq.tickets.mac("user", fmt.Appendf(nil, "%q %q", rq.device, from)))[:chars])
}

// check checks the answer to a challenge. Only a passkey says whose it is.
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
		in.first, err = rq.checkProvider(t, proof.Answer)
	case pb.Ticket_WAIT, pb.Ticket_APPROVAL:
		in.first = t.Proves
	}
	return in, err
}

// checkFor checks a further proof of a user. A password is the second one, if they have that. Each first
// factor has guesses of its own, so that whoever has one cannot use up those that follow the anchor. first may be nil.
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
	if first.GetMethod() != pb.Credential_OTHER_DEVICE { // Each link has another name.
		after = first.GetName()
	}
	return rq.checkPassword("of "+userID+" after "+after, at, way, proof.GetAnswer())
}

func (rq *request) reset(req *pb.ResetSignInRequest) (*pb.ResetSignInResponse, error) {
	t, err := rq.redeem(req.Ticket, pb.Ticket_SECOND)
	if err != nil {
		return nil, err
	}
	asked, err := call[*pb.AskResetResponse](rq, rq.as(t.UserId), &pb.AskResetRequest{First: t.Proves})
	return &pb.ResetSignInResponse{ResetAt: asked.GetResetAt(), NumberOnly: asked.GetNumberOnly()}, err
}
