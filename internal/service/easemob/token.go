package easemob

import (
	"cmp"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"math"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/auth"
)

const (
	// defaultTokenSeconds is Easemob's default ttl, 60 days.
	defaultTokenSeconds = 60 * 24 * 3600
	// maxTokenSeconds stands for "forever". The Java SDK reads expires_in as a 32-bit integer.
	maxTokenSeconds = math.MaxInt32
	// An app token is base64url of a server key's hash, the expiry in Unix milliseconds, and an HMAC of both.
	appTokenBytes = sha256.Size + 8 + sha256.Size
)

type tokenParams struct {
	GrantType      string  `json:"grant_type"`
	TTL            number  `json:"ttl"` // in seconds
	ClientID       string  `json:"client_id"`
	ClientSecret   string  `json:"client_secret"`
	Username       text    `json:"username"`
	Password       text    `json:"password"`
	AutoCreateUser boolean `json:"autoCreateUser"`
	DeviceID       string  `json:"device_id"` // Kith's extension
}

func tokenRoutes() []route {
	return []route{{pattern: "POST token", serve: grantToken, public: true}}
}

func grantToken(r *request) (any, error) {
	p := tokenParams{TTL: defaultTokenSeconds}
	if err := r.decode(&p); err != nil {
		return nil, err
	}
	if p.TTL < 0 {
		return nil, illegalArgument("ttl must not be negative")
	}
	p.TTL = min(cmp.Or(p.TTL, maxTokenSeconds), maxTokenSeconds)
	switch p.GrantType {
	case "client_credentials":
		return r.grantAppToken(p)
	case "password":
		return r.grantByPassword(p)
	case "inherit":
		return r.grantByAppToken(p)
	}
	return nil, illegalArgument("grant_type must be client_credentials, password or inherit")
}

func invalidGrant(description string) error { return newError(400, "invalid_grant", "%s", description) }

func (r *request) grantAppToken(p tokenParams) (any, error) {
	if p.ClientID == "" || p.ClientSecret == "" {
		return nil, illegalArgument("client_id and client_secret must be provided")
	}
	if p.ClientID != r.tenant.ClientID {
		return nil, invalidGrant("client_id does not match")
	}
	_, hash, _ := auth.ParseServerKey(p.ClientSecret)
	switch err := r.useKey(hash); {
	case err == errUnauthorized:
		return nil, invalidGrant("client_secret does not match")
	case err != nil:
		return nil, err
	}
	token := r.signAppToken(hash, r.Now().UnixMilli()+int64(p.TTL)*1000)
	return object{"access_token": token, "expires_in": p.TTL, "application": r.uuid("")}, nil
}

func (r *request) signAppToken(keyHash []byte, expires int64) string {
	claims := binary.BigEndian.AppendUint64(append([]byte{}, keyHash...), uint64(expires))
	mac := hmac.New(sha256.New, r.DeriveKey(r.tenant, "app tokens"))
	mac.Write(claims)
	return base64.RawURLEncoding.EncodeToString(mac.Sum(claims))
}

// authenticate accepts an app token, or a server key itself. It looks the key up every time, so a token stops
// working as soon as its key does. Easemob's dynamic tokens (dt-) are not accepted, because one signature can
// fit two users.
func (r *request) authenticate() error {
	scheme, token, _ := strings.Cut(r.x.Header("Authorization"), " ")
	token = strings.TrimSpace(token)
	if !strings.EqualFold(scheme, "Bearer") {
		return errUnauthorized
	}
	if _, hash, ok := auth.ParseServerKey(token); ok {
		return r.useKey(hash)
	}
	b, err := base64.RawURLEncoding.DecodeString(token)
	if err != nil || len(b) != appTokenBytes {
		return errUnauthorized
	}
	hash := b[:sha256.Size]
	expires := int64(binary.BigEndian.Uint64(b[sha256.Size:]))
	switch {
	case !hmac.Equal([]byte(token), []byte(r.signAppToken(hash, expires))):
		return errUnauthorized
	case r.Now().UnixMilli() >= expires:
		return newError(401, "unauthorized", "Unable to authenticate due to expired access token")
	}
	return r.useKey(hash)
}

// useKey authenticates the request with the app's server key that has this hash.
func (r *request) useKey(hash []byte) error {
	switch p := r.x.AuthenticateKey(r.tenant.Name, hash); {
	case p == nil:
		return nil
	case p.Status == 401:
		return errUnauthorized
	default:
		return p.Err
	}
}

func (r *request) grantByPassword(p tokenParams) (any, error) {
	if p.Username == "" || p.Password == "" {
		return nil, illegalArgument("username and password must be provided")
	}
	req := r.userTokenRequest(p)
	token, err := r.SignIn.PasswordToken(r.tenant.Number, r.x.ClientIP(), req, string(p.Password))
	if reasonOf(err) == "password_incorrect" {
		return nil, invalidGrant("invalid password")
	}
	if err != nil {
		return nil, err
	}
	r.x.Caller = entity.UserCaller(r.tenant.Number, req.UserId, req.DeviceId)
	account, problem := r.x.Call(&pb.GetUserRequest{UserId: req.UserId})
	if problem != nil {
		return nil, problem.Err
	}
	return userTokenResponse(token, req, r.userEntityOf(req.UserId, account.(*pb.GetUserResponse)))
}

func (r *request) grantByAppToken(p tokenParams) (any, error) {
	if r.authError != nil {
		return nil, r.authError
	}
	req := r.userTokenRequest(p)
	if p.AutoCreateUser {
		if err := validateUsername(req.UserId); err != nil {
			return nil, err
		}
		if _, err := asTenant[*pb.CreateUserResponse](r, &pb.CreateUserRequest{UserId: req.UserId}); err != nil {
			return nil, registrationError(req.UserId, err)
		}
	}
	u, err := r.loadUser(req.UserId)
	if err != nil {
		return nil, err
	}
	issued, err := asTenant[*pb.UserTokenResponse](r, req)
	if err != nil {
		return nil, err
	}
	return userTokenResponse(issued.AccessToken, req, u)
}

// userTokenRequest gives each token a new device, unless the backend names one. With one shared device ID,
// installations would overwrite each other's push registration and sign each other out.
func (r *request) userTokenRequest(p tokenParams) *pb.UserTokenRequest {
	limit := number(entity.TokenMaxTTL.Of(r.tenant.Policy).Seconds())
	return &pb.UserTokenRequest{UserId: userID(p.Username), DeviceId: cmp.Or(p.DeviceID, rand.Text()), ExpiresIn: uint32(min(p.TTL, limit))}
}

func userTokenResponse(token string, req *pb.UserTokenRequest, u *userEntity) (any, error) {
	if !u.Activated {
		return nil, invalidGrant("user not activated")
	}
	return object{"access_token": token, "expires_in": req.ExpiresIn, "user": u}, nil
}
