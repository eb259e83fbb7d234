package signin

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"net/http"
	"strings"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/gateway/auth"
)

var accessTTL = policy.NewDuration("access_token_ttl", 15*time.Minute, policy.Setting[time.Duration]{Min: 2 * time.Second, Max: 24 * time.Hour,
	About: "is how long the token of somebody who has signed in here is valid. Then their device gets the next one by itself. 15 min: so long a stolen one works, if nobody signs its device out."})

// cookieTTL is the longest that browsers keep a cookie. Each refresh begins it again.
const cookieTTL = 400 * 24 * time.Hour

// tokens returns a refresh token and an access token.
func (rq *request) tokens(refresh *pb.Ticket, issuedAt int64, cookie bool) (*pb.Tokens, error) {
	life := min(accessTTL.Of(rq.Policy), entity.TokenMaxTTL.Of(rq.Policy))
	access, err := rq.mint(refresh.UserId, refresh.Device, time.UnixMilli(issuedAt).Unix(), life)
	tokens := &pb.Tokens{UserId: refresh.UserId, AccessToken: access, ExpiresIn: uint32(life / time.Second), RefreshToken: rq.tickets.seal(refresh)}
	if cookie {
		rq.SetCookie, tokens.RefreshToken = rq.cookie(refresh.UserId, tokens.RefreshToken, cookieTTL), ""
	}
	return tokens, err
}

func (rq *request) mint(userID, device string, issuedAt int64, life time.Duration) (string, error) {
	return auth.MintAccess(rq.Key, auth.Claims{User: userID, Tenant: rq.Name, Device: device, Audience: rq.Audience, IssuedAt: issuedAt, Expires: issuedAt + int64(life/time.Second)})
}

// cookie returns the only kind of cookie that Kith sets. Each user has their own, because the tabs of a
// browser may be different people.
func (rq *request) cookie(userID, value string, life time.Duration) *http.Cookie {
	return &http.Cookie{
		Name: fmt.Sprintf("kith_%x", entity.UserNumber(rq.Number, userID)), Value: value, Path: "/v1/SignIn.Refresh", MaxAge: int(life / time.Second),
		HttpOnly: true, Secure: strings.HasPrefix(rq.url(), "https:"), SameSite: http.SameSiteLaxMode,
	}
}

func (rq *request) refresh(req *pb.RefreshRequest) (*pb.RefreshResponse, error) {
	if req.RequestId == "" {
		return nil, entity.Errorf(entity.Invalid, "a refresh needs a new request_id, so that it can be repeated")
	}
	text, inCookie := req.RefreshToken, req.RefreshToken == ""
	if inCookie {
		text = rq.Cookie(rq.cookie(req.UserId, "", 0).Name)
	}
	t := rq.tickets.open(text)
	if t.GetUse() != pb.Ticket_REFRESH || inCookie && (t.Device != rq.device || t.UserId != req.UserId) { // Another page may have made the browser send it.
		return nil, entity.Errorf(entity.Unauthorized, "there is no valid refresh token; sign in again")
	}
	if err := rq.spend(rq.refreshBudget(t)); err != nil {
		return nil, err
	}
	owner := rq.as(t.UserId)
	owner.Device = t.Device
	rotated, err := call[*pb.RotateResponse](rq, owner, &pb.RotateRequest{
		Login: t.Proves.Id, Rotations: t.Rotations, Request: binary.BigEndian.Uint64(rq.tickets.mac("request", []byte(req.RequestId))), Elsewhere: t.Device != rq.device,
	})
	if err == nil && rotated.IssuedAt == 0 {
		err = entity.Errorf(entity.Unauthorized, "somebody else has this refresh token, too, so its device was signed out; sign in again")
	}
	if err != nil {
		if inCookie && entity.Public(err).Code == entity.Unauthorized {
			rq.SetCookie = rq.cookie(req.UserId, "", -time.Second)
		}
		return nil, err
	}
	t.Rotations++
	tokens, err := rq.tokens(t, rotated.IssuedAt, inCookie)
	return &pb.RefreshResponse{Tokens: tokens}, err
}

func (rq *request) userToken(req *pb.UserTokenRequest) (*pb.UserTokenResponse, error) {
	most := min(24*time.Hour, entity.TokenMaxTTL.Of(rq.Policy))
	life := cmp.Or(time.Duration(req.ExpiresIn)*time.Second, min(most, accessTTL.Of(rq.Policy)))
	switch {
	case !entity.ValidUserID(req.UserId):
		return nil, entity.Errorf(entity.Invalid, "user_id: %s", entity.UserIDRule)
	case !entity.ValidDevice(req.DeviceId):
		return nil, entity.Errorf(entity.Invalid, "device_id: %s", entity.DeviceRule)
	case life > most:
		return nil, entity.Errorf(entity.TooLarge, "a token is valid for at most %.0f seconds", most.Seconds())
	}
	if _, err := call[*pb.ActAsUserResponse](rq, entity.KeyCaller(rq.Number, rq.Caller.Key(), req.UserId), &pb.ActAsUserRequest{Method: "Users.Token"}); err != nil {
		return nil, err
	}
	token, err := rq.mint(req.UserId, req.DeviceId, rq.Node.Now().Unix(), life)
	return &pb.UserTokenResponse{AccessToken: token}, err
}
