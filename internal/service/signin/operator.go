package signin

import (
	"context"
	"errors"
	"fmt"
	"time"

	"kith.example/actors/entity"
	feature "kith.example/actors/feature/identity/signin"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
)

// FindUser returns the ID of the user who signs in with an email address or a phone number, or "" if there is none.
// The caller must audit the lookup.
func (s *Service) FindUser(t entity.Tenant, address string) (string, error) {
	rq, cancel := s.operatorRequest(entity.Caller{Tenant: t})
	defer cancel()
	if rq.tenant == nil {
		return "", nil
	}
	_, credential, err := rq.address(address)
	if err != nil {
		return "", err
	}
	at, err := rq.lookUp(credential)
	return at.user, err
}

// ResetAccess removes the credentials and staff roles of as.User, signs out their devices, and returns the ticket
// of a reset link, which replaces any earlier one. as must have a server key's privileges.
// The caller must audit the reset.
func (s *Service) ResetAccess(as entity.Caller) (ticket string, expiresAt time.Time, err error) {
	rq, cancel := s.operatorRequest(as)
	defer cancel()
	if rq.tenant == nil || rq.TokensOnly {
		return "", expiresAt, entity.ErrFieldInvalid.With("tenant", `must have accounts = "kith"; otherwise, issue a new token`)
	}
	if entity.IsAutomated(as.User) {
		return "", expiresAt, entity.ErrFieldInvalid.With("user", "must be a person, not a bot")
	}
	t := rq.ticket(pb.Ticket_RESET_LINK, challenge(nil))
	t.UserId = as.User
	if _, err := call[*pb.ResetAccessResponse](rq, as, &pb.ResetAccessRequest{Link: t.Proves.Id}); err != nil {
		return "", expiresAt, err
	}
	return rq.tickets.seal(t), time.Unix(t.Until, 0).UTC(), nil
}

// operatorRequest returns a request without rate limits. Its tenant is nil if it does not use the built-in sign-in.
func (s *Service) operatorRequest(as entity.Caller) (*request, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(context.Background(), s.timeout)
	rq := &request{Service: s, RequestInfo: &httpapi.RequestInfo{Caller: as}, ctx: ctx}
	rq.tenant = rq.findTenant("")
	return rq, cancel
}

// byResetLink sets the password in proof, and signs in with it.
func (rq *request) byResetLink(proof *pb.Proof) (in signInAttempt, err error) {
	t, err := rq.redeem(proof.Challenge, pb.Ticket_RESET_LINK)
	if err != nil {
		return in, feature.ErrResetLinkInvalid
	}
	at, err := rq.loadAccount(t.UserId)
	if err != nil {
		return in, err
	}
	in.user = t.UserId
	name := fmt.Sprint("reset ", t.Proves.Id)
	if pb.FindCredential(at.Credentials, pb.Credential_PASSWORD, name) != nil { // The right password means a retry.
		counter := rq.guessCounter(entity.User(rq.Number, in.user), pb.Credential_PASSWORD, name)
		in.first, err = rq.checkPassword(counter, at, pb.Credential_PASSWORD, proof.Answer)
		if errors.Is(err, errPasswordIncorrect) {
			err = feature.ErrResetLinkInvalid
		}
		return in, err
	}
	if in.first, err = rq.newPassword(pb.Credential_PASSWORD, proof.Answer, at.Username); err != nil {
		return in, err
	}
	in.first.Credential.Name = name
	_, err = call[*pb.RedeemResetLinkResponse](rq, rq.as(in.user), &pb.RedeemResetLinkRequest{Link: t.Proves.Id, Password: in.first.Credential})
	return in, err
}
