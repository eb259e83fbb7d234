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
	"kith/gateway/auth"
)

var accessLife = entity.NewDuration("access_token_life", 15*time.Minute, entity.Setting[time.Duration]{Min: 2 * time.Second, Max: 24 * time.Hour,
	About: "is how long the token of somebody who has signed in here is valid. Then their device gets the next one by itself. 15 min: so long a stolen one works, if nobody signs its device out."})

// cookieLife is the longest that browsers keep a cookie. Each refresh begins it again.
const cookieLife = 400 * 24 * time.Hour

// tokens returns a refresh token and an access token.
func (v *visit) tokens(refresh *pb.Ticket, issuedAt int64, cookie bool) (*pb.Tokens, error) {
	life := min(accessLife.Of(v.Policy), entity.TokenMaxTTL.Of(v.Policy))
	access, err := v.mint(refresh.UserId, refresh.Device, time.UnixMilli(issuedAt).Unix(), life)
	tokens := &pb.Tokens{UserId: refresh.UserId, AccessToken: access, ExpiresIn: uint32(life / time.Second), RefreshToken: v.tickets.close(refresh)}
	if cookie {
		v.SetCookie, tokens.RefreshToken = v.cookie(refresh.UserId, tokens.RefreshToken, cookieLife), ""
	}
	return tokens, err
}

func (v *visit) mint(userID, device string, issuedAt int64, life time.Duration) (string, error) {
	return auth.MintAccess(v.Key, auth.Claims{User: userID, Tenant: v.Name, Device: device, Audience: v.Audience, IssuedAt: issuedAt, Expires: issuedAt + int64(life/time.Second)})
}

// cookie returns the only kind of cookie that Kith sets. Each user has their own, because the tabs of a
// browser may be different people.
func (v *visit) cookie(userID, value string, life time.Duration) *http.Cookie {
	return &http.Cookie{
		Name: fmt.Sprintf("kith_%x", entity.UserNumber(v.Number, userID)), Value: value, Path: "/v1/SignIn.Refresh", MaxAge: int(life / time.Second),
		HttpOnly: true, Secure: strings.HasPrefix(v.url(), "https:"), SameSite: http.SameSiteLaxMode,
	}
}

func (v *visit) refresh(req *pb.RefreshRequest) (*pb.RefreshResponse, error) {
	if req.RequestId == "" {
		return nil, entity.Errorf(entity.Invalid, "a refresh needs a new request_id, so that it can be repeated")
	}
	text, inCookie := req.RefreshToken, req.RefreshToken == ""
	if inCookie {
		text = v.Cookie(v.cookie(req.UserId, "", 0).Name)
	}
	t := v.tickets.open(text)
	if t.GetUse() != pb.Ticket_REFRESH || inCookie && (t.Device != v.device || t.UserId != req.UserId) { // Another page may have made the browser send it.
		return nil, entity.Errorf(entity.Unauthorized, "there is no valid refresh token; sign in again")
	}
	if err := v.spend(v.refreshes(t)); err != nil {
		return nil, err
	}
	owner := v.as(t.UserId)
	owner.Device = t.Device
	rotated, err := call[*pb.RotateResponse](v, owner, &pb.RotateRequest{
		Login: t.Proves.Id, Rotations: t.Rotations, Request: binary.BigEndian.Uint64(v.tickets.mac("request", []byte(req.RequestId))), Elsewhere: t.Device != v.device,
	})
	if err == nil && rotated.IssuedAt == 0 {
		err = entity.Errorf(entity.Unauthorized, "somebody else has this refresh token, too, so its device was signed out; sign in again")
	}
	if err != nil {
		if inCookie && entity.Public(err).Code == entity.Unauthorized {
			v.SetCookie = v.cookie(req.UserId, "", -time.Second)
		}
		return nil, err
	}
	t.Rotations++
	tokens, err := v.tokens(t, rotated.IssuedAt, inCookie)
	return &pb.RefreshResponse{Tokens: tokens}, err
}

func (v *visit) userToken(req *pb.UserTokenRequest) (*pb.UserTokenResponse, error) {
	most := min(24*time.Hour, entity.TokenMaxTTL.Of(v.Policy))
	life := cmp.Or(time.Duration(req.ExpiresIn)*time.Second, min(most, accessLife.Of(v.Policy)))
	switch {
	case !entity.ValidUserID(req.UserId):
		return nil, entity.Errorf(entity.Invalid, "user_id: %s", entity.UserIDRule)
	case !entity.ValidDevice(req.DeviceId):
		return nil, entity.Errorf(entity.Invalid, "device_id: %s", entity.DeviceRule)
	case life > most:
		return nil, entity.Errorf(entity.TooLarge, "a token is valid for at most %.0f seconds", most.Seconds())
	}
	if _, err := call[*pb.ActAsUserResponse](v, entity.KeyCaller(v.Number, v.Caller.Key(), req.UserId), &pb.ActAsUserRequest{Method: "Users.Token"}); err != nil {
		return nil, err
	}
	token, err := v.mint(req.UserId, req.DeviceId, v.Node.Now().Unix(), life)
	return &pb.UserTokenResponse{AccessToken: token}, err
}
