package signin

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"kith.example/actors/entity"
	feature "kith.example/actors/feature/identity/signin"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/gateway/auth"
	"kith.example/internal/intrusion"
)

var accessTTL = policy.NewDuration("access_token_ttl", 15*time.Minute, policy.Setting[time.Duration]{Min: 2 * time.Second, Max: 24 * time.Hour,
	About: "is the lifetime of the access tokens that the built-in sign-in issues. Devices refresh them automatically. A stolen token " +
		"works for this long, unless its device is signed out."})

// cookieTTL is the maximum cookie lifetime that browsers allow. Each refresh renews it.
const cookieTTL = 400 * 24 * time.Hour

// tokens issues an access token and a refresh token. If cookie is set, the refresh token is returned only
// as a cookie. The access token expires by until, unless that is 0. Both times are in Unix milliseconds.
//
// Access tokens are signed with HS256, because only this server verifies them. Each refresh costs one durable
// write.
func (rq *request) tokens(refresh *pb.Ticket, issuedAt, until int64, cookie bool) (*pb.Tokens, error) {
	life := min(accessTTL.Of(rq.Policy), entity.TokenMaxTTL.Of(rq.Policy))
	if until != 0 { // Connections close when their token expires.
		life = min(life, max(time.UnixMilli(until).Sub(time.UnixMilli(issuedAt)), time.Second))
	}
	access, err := rq.mint(refresh.UserId, refresh.Device, time.UnixMilli(issuedAt).Unix(), life)
	tokens := &pb.Tokens{UserId: refresh.UserId, AccessToken: access, ExpiresIn: uint32(life / time.Second), RefreshToken: rq.tickets.seal(refresh)}
	if cookie {
		rq.SetCookie = rq.cookie(refresh.UserId, tokens.RefreshToken, cookieTTL)
		tokens.RefreshToken = ""
	}
	return tokens, err
}

func (rq *request) mint(userID, device string, issuedAt int64, life time.Duration) (string, error) {
	return auth.MintAccess(rq.Key, auth.Claims{
		User:     userID,
		Tenant:   rq.Name,
		Device:   device,
		Audience: rq.Audience,
		IssuedAt: issuedAt,
		Expires:  issuedAt + int64(life/time.Second),
	})
}

// cookie returns a refresh token cookie. Each user has a separate one, because browser tabs may be signed
// in to different accounts.
func (rq *request) cookie(userID, value string, life time.Duration) *http.Cookie {
	return &http.Cookie{
		Name: fmt.Sprintf("kith_%x", entity.UserNumber(rq.Number, userID)), Value: value, Path: "/v1/SignIn.Refresh", MaxAge: int(life / time.Second),
		HttpOnly: true, Secure: strings.HasPrefix(rq.url(), "https:"), SameSite: http.SameSiteLaxMode,
	}
}

func (rq *request) refresh(req *pb.RefreshRequest) (*pb.RefreshResponse, error) {
	if req.RequestId == "" {
		return nil, entity.ErrFieldRequired.With("request_id")
	}
	text := req.RefreshToken
	inCookie := req.RefreshToken == ""
	if inCookie {
		text = rq.Cookie(rq.cookie(req.UserId, "", 0).Name)
	}
	t := rq.tickets.open(text)
	if t.GetUse() != pb.Ticket_REFRESH || inCookie && (t.Device != rq.device || t.UserId != req.UserId) { // A mismatched cookie may be a cross-site request.
		return nil, errRefreshTokenInvalid
	}
	if err := rq.spend(rq.refreshBudget(t)); err != nil {
		return nil, err
	}
	owner := rq.as(t.UserId)
	owner.Device = t.Device
	rotated, err := call[*pb.RotateResponse](rq, owner, &pb.RotateRequest{
		Login:     t.Proves.Id,
		Rotations: t.Rotations,
		Request:   binary.BigEndian.Uint64(rq.tickets.mac("request", []byte(req.RequestId))),
		Elsewhere: t.Device != rq.device,

		SessionCutoff: t.SessionCutoff,
		SessionStart:  t.SessionStart,
		SessionAges:   rq.sessionAges,
	})
	if err == nil && rotated.IssuedAt == 0 {
		rq.recordEvent(intrusion.TokenReused, t.UserId)
		err = errRefreshTokenReused
	}
	if err != nil {
		// After sign_in_required, other tabs must get the same error. Without the cookie, they would erase their data.
		if inCookie && entity.Public(err).Code == entity.Unauthorized && !errors.Is(err, feature.ErrSignInRequired) {
			rq.SetCookie = rq.cookie(req.UserId, "", -time.Second)
		}
		return nil, err
	}
	t.Rotations++
	tokens, err := rq.tokens(t, rotated.IssuedAt, rotated.AccessUntil, inCookie)
	return &pb.RefreshResponse{Tokens: tokens}, err
}

func (rq *request) userToken(req *pb.UserTokenRequest) (*pb.UserTokenResponse, error) {
	life, err := rq.validateTokenRequest(req)
	if err != nil {
		return nil, err
	}
	token, err := rq.issueToken(entity.KeyCaller(rq.Number, rq.Caller.Key(), req.UserId), req.DeviceId, life)
	return &pb.UserTokenResponse{AccessToken: token}, err
}

func (rq *request) validateTokenRequest(req *pb.UserTokenRequest) (life time.Duration, err error) {
	most := entity.TokenMaxTTL.Of(rq.Policy)
	life = cmp.Or(time.Duration(req.ExpiresIn)*time.Second, min(most, accessTTL.Of(rq.Policy)))
	switch {
	case !entity.ValidUserID(req.UserId):
		return 0, entity.ErrInvalidUserID.With("user_id")
	case !entity.ValidDevice(req.DeviceId):
		return 0, entity.ErrInvalidDeviceID
	case life > most:
		return 0, errExpiresInTooLarge.With(int(most.Seconds()))
	}
	return life, nil
}

// issueToken returns a token for the user that a server key acts as, and records it in their security log.
func (rq *request) issueToken(key entity.Caller, device string, life time.Duration) (string, error) {
	if _, err := call[*pb.ActAsUserResponse](rq, key, &pb.ActAsUserRequest{Method: "Users.Token", TokenSeconds: uint32(life / time.Second)}); err != nil {
		return "", err
	}
	return rq.mint(key.User, device, rq.Node.Now().Unix(), life)
}
