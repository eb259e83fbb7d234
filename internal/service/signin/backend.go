package signin

import (
	"context"
	"crypto/rand"
	"net/netip"
	"strings"
	"unicode/utf8"

	"github.com/alexedwards/argon2id"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
)

const (
	// backendPasswordPrefix starts the credential name of a password that Users.SetPassword has set.
	backendPasswordPrefix = "backend "
)

// PasswordToken exchanges a password from Users.SetPassword for an access token. It never accepts a password
// that the user chose, or an account with two-step verification, because it skips the other checks of
// SignIn.Finish. The same attempt limits apply.
func (s *Service) PasswordToken(t entity.Tenant, from netip.Addr, req *pb.UserTokenRequest, password string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), s.timeout)
	defer cancel()
	rq := &request{Service: s, RequestInfo: &httpapi.RequestInfo{Caller: entity.Caller{Tenant: t, Device: rand.Text()}, From: from}, ctx: ctx}
	if err := rq.admit(req); err != nil {
		return "", err
	}
	life, err := rq.validateTokenRequest(req)
	if err != nil {
		return "", err
	}
	at, err := rq.loadAccount(req.UserId)
	if err != nil {
		return "", err
	}
	stored := pb.FindCredential(at.Credentials, pb.Credential_PASSWORD, "")
	if !strings.HasPrefix(stored.GetName(), backendPasswordPrefix) || pb.FindCredential(at.Credentials, pb.Credential_SECOND_PASSWORD, "") != nil {
		at = account{}
	}
	counter := rq.guessCounter(entity.User(t, req.UserId), pb.Credential_PASSWORD, req.UserId)
	if _, err := rq.checkPassword(counter, at, pb.Credential_PASSWORD, password); err != nil {
		return "", err
	}
	return rq.issueToken(entity.KeyCaller(t, "password", req.UserId), req.DeviceId, life)
}

func (rq *request) setUserPassword(req *pb.SetUserPasswordRequest) (*pb.SetUserPasswordResponse, error) {
	if !entity.ValidUserID(req.UserId) || entity.IsAutomated(req.UserId) {
		return nil, entity.ErrInvalidUserID.With("user_id")
	}
	if n := utf8.RuneCountInString(req.Password); n == 0 || n > maxPasswordLength {
		return nil, errInvalidPasswordLength.With(1, maxPasswordLength)
	}
	return &pb.SetUserPasswordResponse{}, rq.storeUserPassword(req)
}

// storeUserPassword hashes the password before it creates the user, so that an overload leaves no user without one.
//
// Only the length is checked, because existing backends register passwords such as "123".
func (rq *request) storeUserPassword(req *pb.SetUserPasswordRequest) error {
	c := &pb.Credential{Method: pb.Credential_PASSWORD, Name: backendPasswordPrefix + rand.Text()}
	err := rq.hash("", func() (err error) {
		c.Verifier, err = argon2id.CreateHash(rq.peppered(req.Password), hashParams)
		return err
	})
	if err != nil {
		return err
	}
	if req.Create {
		created, err := call[*pb.CreateUserResponse](rq, rq.Caller, &pb.CreateUserRequest{UserId: req.UserId})
		if err != nil {
			return err
		}
		if !created.Created {
			return errUserExists.With(req.UserId)
		}
	}
	owner := entity.KeyCaller(rq.Number, rq.Caller.Key(), req.UserId)
	if _, err := call[*pb.ActAsUserResponse](rq, owner, &pb.ActAsUserRequest{Method: "Users.SetPassword"}); err != nil {
		return err
	}
	_, err = call[*pb.StoreCredentialResponse](rq, owner, &pb.StoreCredentialRequest{Proved: challenge(c)})
	return err
}
