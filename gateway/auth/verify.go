package auth

import (
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/phonenumber"
	"kith.example/actors/policy"
	"kith.example/gateway/ratelimit"
)

// MaxTokenBytes limits the size of a token. It matches the usual header size limit of proxies.
const MaxTokenBytes = 8 << 10

// maxKidBytes limits the length of a key id. It leaves room for a 43-byte thumbprint or a URL.
const maxKidBytes = 256

// maxUnixSeconds is the end of the year 9999, the last one that package time can format.
const maxUnixSeconds = 253402300799

// Renewable reports whether a client can recover from err by getting a new token.
func Renewable(err *entity.Error) bool { return err.Is(ErrExpired) || err.Is(ErrUnknownKey) }

// A Tenant contains the settings that a Verifier needs to check one tenant's tokens. Create it with
// NewTenant.
type Tenant struct {
	Name      string        // matches the "tenant" claim
	Number    entity.Tenant // identifies the tenant in entity refs
	Audience  string        // required in the "aud" claim; if empty, the claim is ignored
	Keys      []Key         // at least one
	Policy    *policy.Policy
	Suspended bool // valid tokens fail with ErrTenantSuspended
}

// A Lease describes a verified token. A connection opened with the token may stay open until the lease
// expires or its key is revoked.
type Lease struct {
	Expires   time.Time
	Issued    int64 // "iat" claim in Unix seconds, or 0 if absent
	KeyStatus *KeyStatus
	Born      uint32 // "birthdate" claim as YYYYMMDD, or 0 if absent
	Phone     uint64 // digits of the verified phone number, or 0 if absent
}

// Describe copies the token's claims into the request that registers the device.
func (l Lease) Describe(req *pb.ConnectDeviceRequest) {
	req.IssuedAt = l.Issued
	req.BirthDate = l.Born
	req.PhoneNumber = l.Phone
	req.OwnToken = l.KeyStatus != nil && l.KeyStatus.own
}

// Required returns an error if the user must meet a requirement, such as accepting the terms, before using
// the server. reply is the reply from Devices.Connect or Users.ActAs.
func Required(reply proto.Message) *entity.Error {
	if r, ok := reply.(interface{ GetRequired() *pb.ErrorInfo }); ok {
		return entity.ErrorFromProto(r.GetRequired())
	}
	return nil
}

// Limited returns the value for Caller.Limited from the reply of Devices.Connect or Users.ActAs.
func Limited(reply proto.Message) bool {
	r, ok := reply.(interface{ GetLimited() bool })
	return ok && r.GetLimited()
}

// A Verifier checks tokens. It is safe for concurrent use.
type Verifier struct {
	find     func(name string) *Tenant
	now      func() time.Time
	parser   *jwt.Parser
	failures ratelimit.Buckets[failureKey]
	steady   func() time.Time // the clock of failures, which must not jump

	// Latest returns the latest possible current time, if the clock is uncertain. Tokens
	// that are valid at any time from now to Latest are accepted. Nil means that the clock
	// is correct. Set it before the first call of Verify.
	Latest func() time.Time
	// OnPersonalID, if not nil, is called when a token uses an email address or a phone number as its user
	// id. Set it before the first call to Verify.
	OnPersonalID func(entity.Tenant)
}

// NewVerifier returns a Verifier that reads the time from now. find returns the tenant with a name, or nil.
// It receives an empty name for a token without a "tenant" claim.
func NewVerifier(find func(name string) *Tenant, now func() time.Time) *Verifier {
	return &Verifier{
		find: find, now: now, failures: ratelimit.NewBuckets[failureKey](), steady: time.Now,
		parser: jwt.NewParser(
			jwt.WithValidMethods([]string{EdDSA, HS256, RS256, ES256}),
			jwt.WithStrictDecoding(),
			jwt.WithoutClaimsValidation(), // checkTimes and caller validate the claims with better errors.
		),
	}
}

// NewTenant returns a copy of t that is ready for a Verifier, or an error if its keys are unusable or
// ambiguous. old is the tenant's previous version, or nil. Call old.Retire once the Verifier finds the
// result, so that no new connection can use a revoked key.
func NewTenant(t Tenant, old *Tenant) (*Tenant, error) {
	if err := checkKeys(t.Keys); err != nil {
		return nil, err
	}
	var kept []Key
	if old != nil && t.Audience == old.Audience && !t.Suspended {
		kept = old.Keys
	}
	t.Keys = slices.Clone(t.Keys)
	for i := range t.Keys {
		k := &t.Keys[i]
		k.keyStatus = &KeyStatus{own: k.own}
		if known := slices.IndexFunc(kept, k.same); known >= 0 {
			k.keyStatus = kept[known].keyStatus
		}
	}
	return &t, nil
}

// Retire revokes the keys that next no longer has, which closes the connections that use their tokens, and
// returns their number. It revokes all keys if next is nil, is suspended or has another audience.
func (t *Tenant) Retire(next *Tenant) (revoked int) {
	for _, k := range t.Keys {
		if next == nil || !slices.ContainsFunc(next.Keys, func(now Key) bool { return now.keyStatus == k.keyStatus }) {
			k.keyStatus.Revoke()
			revoked++
		}
	}
	return revoked
}

// SecretOwners maps HS256 secrets to tenant names. Tenants must not share a secret, because each could
// forge tokens for the other's users. They can share a public key, which cannot sign.
type SecretOwners map[string]string

// Claim records a tenant's secrets. It returns an error if another tenant has claimed one of them.
func (o SecretOwners) Claim(tenant string, keys []Key) error {
	for _, k := range keys {
		if secret, ok := k.material.([]byte); ok {
			if other := o[string(secret)]; other != "" && other != tenant {
				return fmt.Errorf("hs256 has the same secret as tenant %s, so either tenant could forge the other's tokens", other)
			}
			o[string(secret)] = tenant
		}
	}
	return nil
}

// checkKeys returns an error if a key is unusable or if a token could match two keys.
func checkKeys(keys []Key) error {
	if len(keys) == 0 {
		return errors.New("no key is configured to verify tokens")
	}
	for i, k := range keys {
		if err := k.check(); err != nil {
			return err
		}
		for _, other := range keys[:i] {
			if other.ID == k.ID && (k.ID != "" || other.Algorithm == k.Algorithm) {
				return fmt.Errorf("two keys share the key id %q (%s and %s)", k.ID, other.Algorithm, k.Algorithm)
			}
		}
	}
	return nil
}

// Verify checks a token and returns its caller and lease. It returns ErrExpired for an expired token,
// another Unauthorized error for any other invalid token, and ErrTenantSuspended for a suspended tenant.
// Errors never contain any part of the token.
func (v *Verifier) Verify(token string) (entity.Caller, Lease, *entity.Error) {
	t, err := v.verify(token, netip.Addr{}, false)
	return t.caller, t.lease, err
}

// verifiedToken is the result of a successful verification.
type verifiedToken struct {
	caller entity.Caller
	lease  Lease
	until  time.Time // expiry time plus the tenant's leeway
}

// failureRate limits the tokens that one network may present for one tenant without being accepted, because a signature
// check is costly work before authentication. Above the limit, tokens are rejected unchecked. HS256 tokens are still
// checked, which costs almost nothing, so that an attacker behind the same NAT cannot lock out the users of the
// built-in sign-in.
//
// A limit per network alone would let forged tokens for one tenant affect the others. A limit per tenant alone would let
// any outsider stop its sign-ins.
var failureRate = ratelimit.Rate{Each: 100 * time.Millisecond, Burst: 100}

type failureKey struct {
	network netip.Prefix
	tenant  entity.Tenant
}

func (v *Verifier) verify(token string, from netip.Addr, skipWithheld bool) (verifiedToken, *entity.Error) {
	if token == "" {
		return verifiedToken{}, ErrTokenRequired
	}
	if len(token) > MaxTokenBytes {
		return verifiedToken{}, errTokenTooLong.With(MaxTokenBytes)
	}
	if strings.HasPrefix(token, serverKeyPrefix) {
		return verifiedToken{}, errServerKeyHTTPOnly
	}
	// Reject newlines here, because the base64 decoder ignores them.
	if strings.ContainsAny(token, "\r\n") {
		return verifiedToken{}, errTokenMalformed
	}
	claims := jwt.MapClaims{}
	var tenant *Tenant
	var key Key
	var limited bool
	_, err := v.parser.ParseWithClaims(token, claims, func(t *jwt.Token) (any, error) {
		var err error
		if tenant, err = v.tenant(claims); err != nil {
			return nil, err
		}
		key, err = tenant.key(t)
		if _, withheld := key.material.(withheldSecret); withheld {
			return nil, ErrSecretWithheld
		}
		if err == nil && from.IsValid() {
			limited = v.failures.Take(failureKey{ratelimit.SiteOf(from), tenant.Number}, failureRate, v.steady()) > 0
		}
		if limited && key.Algorithm != HS256 {
			return nil, ErrTooManyInvalidTokens
		}
		return key.material, err
	})
	if err != nil && limited {
		return verifiedToken{}, ErrTooManyInvalidTokens
	}
	if err != nil && !(skipWithheld && errors.Is(err, ErrSecretWithheld)) {
		return verifiedToken{}, parserError(err)
	}
	verified, refused := v.checkClaims(tenant, key, claims)
	if refused == nil && from.IsValid() && !limited {
		v.failures.Refund(failureKey{ratelimit.SiteOf(from), tenant.Number}, failureRate)
	}
	return verified, refused
}

// checkClaims validates the claims of a token that key has signed.
func (v *Verifier) checkClaims(tenant *Tenant, key Key, claims jwt.MapClaims) (verifiedToken, *entity.Error) {
	expires, refused := tenant.checkTimes(claims, v.now(), v.latest())
	if refused != nil {
		return verifiedToken{}, refused
	}
	if tenant.Suspended {
		return verifiedToken{}, ErrTenantSuspended
	}
	caller, refused := tenant.caller(claims)
	if refused != nil {
		return verifiedToken{}, refused
	}
	if _, number := phonenumber.Parse(caller.User); v.OnPersonalID != nil && (number || strings.Contains(caller.User, "@")) {
		v.OnPersonalID(tenant.Number)
	}
	born, refused := birthDate(claims)
	if refused != nil {
		return verifiedToken{}, refused
	}
	lease := Lease{Expires: expires, KeyStatus: key.keyStatus, Born: born, Phone: phoneNumber(claims)}
	if issued, said, _ := timeClaim(claims, "iat"); said { // Already validated by checkTimes.
		lease.Issued = issued.Unix()
	}
	if key.MinIssued != 0 && lease.Issued < key.MinIssued {
		return verifiedToken{}, errTokenClaimInvalid.With("iat", "is required, and must not be earlier than the tenant's creation")
	}
	return verifiedToken{caller, lease, expires.Add(entity.TokenLeeway.Of(tenant.Policy))}, nil
}

func (v *Verifier) latest() time.Time {
	if v.Latest == nil {
		return v.now()
	}
	return v.Latest()
}

// parserError converts a JWT parser error to a client error. The parser's message is never sent or logged,
// because it may contain parts of the token.
func parserError(err error) *entity.Error {
	var ours *entity.Error
	switch {
	case errors.As(err, &ours):
		return ours
	case errors.Is(err, jwt.ErrTokenMalformed):
		return errTokenMalformed
	case errors.Is(err, jwt.ErrTokenUnverifiable):
		return errTokenHeaderInvalid.With("alg", "must be EdDSA, ES256, RS256 or HS256")
	default:
		return errTokenSignatureInvalid
	}
}

// tenant returns the tenant named in claims. The claims are not verified yet, so the result only selects
// the keys to verify the token with.
func (v *Verifier) tenant(claims jwt.MapClaims) (*Tenant, error) {
	name, named, err := stringClaim(claims, "tenant")
	if err != nil {
		return nil, err
	}
	switch t := v.find(name); {
	case t == nil && !named:
		return nil, errTokenClaimInvalid.With("tenant", "is required, because this server has several tenants")
	case t == nil, named && name == "":
		return nil, ErrTokenTenantUnknown
	default:
		return t, nil
	}
}

// key selects the key that verifies token. It matches on the key id first, and falls back to the algorithm
// if that is unambiguous.
func (t *Tenant) key(token *jwt.Token) (Key, error) {
	if _, ok := token.Header["crit"]; ok {
		return Key{}, errTokenHeaderInvalid.With("crit", "lists extensions that this server does not support")
	}
	algorithm := token.Method.Alg()
	kid, named := token.Header["kid"]
	id, isText := kid.(string)
	if named && (!isText || id == "" || len(id) > maxKidBytes) {
		return Key{}, errTokenHeaderInvalid.With("kid", fmt.Sprintf("must be a string of 1 to %d bytes", maxKidBytes))
	}
	if named {
		if i := slices.IndexFunc(t.Keys, func(k Key) bool { return k.ID == id }); i >= 0 {
			if t.Keys[i].Algorithm != algorithm {
				return Key{}, errTokenHeaderInvalid.With("alg", "must match the algorithm of its key")
			}
			return t.Keys[i], nil
		}
	}
	fits := func(k Key) bool { return k.Algorithm == algorithm && (k.ID == "" || !named && t.single(algorithm)) }
	if i := slices.IndexFunc(t.Keys, fits); i >= 0 {
		return t.Keys[i], nil
	}
	if named {
		return Key{}, ErrUnknownKey
	}
	return Key{}, errTokenHeaderInvalid.With("kid", "is required unless the tenant has exactly one key for the algorithm")
}

// single reports whether t has exactly one key for algorithm.
func (t *Tenant) single(algorithm string) bool {
	n := 0
	for _, k := range t.Keys {
		if k.Algorithm == algorithm {
			n++
		}
	}
	return n == 1
}

// checkTimes returns a token's expiry time. The token must be valid at some point between now and latest.
func (t *Tenant) checkTimes(claims jwt.MapClaims, now, latest time.Time) (time.Time, *entity.Error) {
	expires, ok, err := timeClaim(claims, "exp")
	switch {
	case err != nil:
		return expires, err
	case !ok:
		return expires, errTokenClaimInvalid.With("exp", "is required")
	case !now.Before(expires.Add(entity.TokenLeeway.Of(t.Policy))):
		return expires, ErrExpired
	case expires.Sub(latest) > entity.TokenMaxTTL.Of(t.Policy)+entity.TokenLeeway.Of(t.Policy):
		return expires, errTokenLifetimeTooLong.With(entity.TokenMaxTTL.Of(t.Policy))
	}
	for _, claim := range []string{"nbf", "iat"} {
		from, ok, err := timeClaim(claims, claim)
		if err != nil {
			return expires, err
		}
		if ok && from.After(latest.Add(entity.TokenLeeway.Of(t.Policy))) {
			return expires, errTokenNotYetValid.With(claim)
		}
	}
	return expires, nil
}

// caller validates the aud, sub and device claims and returns the caller that they identify.
func (t *Tenant) caller(claims jwt.MapClaims) (entity.Caller, *entity.Error) {
	var none entity.Caller
	if t.Audience != "" && !hasAudience(claims["aud"], t.Audience) {
		return none, errTokenClaimInvalid.With("aud", "must contain the tenant's audience")
	}
	user, _, err := stringClaim(claims, "sub")
	if err != nil {
		return none, err
	}
	if !entity.ValidUserID(user) {
		return none, errTokenClaimInvalid.With("sub", "is missing or not valid: "+entity.UserIDRule)
	}
	if entity.IsAutomated(user) {
		return none, errTokenClaimInvalid.With("sub",
			`must not start with "`+entity.AssistantPrefix+`" or "`+entity.BotPrefix+`", which are reserved for assistants and bots`)
	}
	device, _, err := stringClaim(claims, "device")
	if err != nil {
		return none, err
	}
	if !entity.ValidDevice(device) {
		return none, errTokenClaimInvalid.With("device", "is missing or not valid: "+entity.DeviceRule)
	}

	return entity.UserCaller(t.Number, user, device), nil
}

// hasAudience reports whether the "aud" claim, a string or an array of strings, contains want.
func hasAudience(aud any, want string) bool {
	switch aud := aud.(type) {
	case string:
		return aud == want
	case []any:
		return slices.Contains(aud, any(want))
	default:
		return false
	}
}

// birthDate returns the OpenID Connect "birthdate" claim as YYYYMMDD, or 0 if the claim is absent or its
// year is 0000. A year alone is treated as December 31, which gives the youngest possible age.
func birthDate(claims jwt.MapClaims) (uint32, *entity.Error) {
	date, ok, err := stringClaim(claims, "birthdate")
	if err != nil || !ok || date == "" || strings.HasPrefix(date, "0000") {
		return 0, err
	}
	if len(date) == len("2006") {
		date += "-12-31"
	}
	born, parseErr := time.Parse(time.DateOnly, date)
	if parseErr != nil {
		return 0, errTokenClaimInvalid.With("birthdate", "must be a date such as 2001-05-31")
	}
	return uint32(born.Year()*10000 + int(born.Month())*100 + born.Day()), nil
}

// phoneNumber returns the digits of the OpenID Connect "phone_number" claim, or 0 if the number is absent,
// invalid or unverified.
func phoneNumber(claims jwt.MapClaims) uint64 {
	if verified, _ := claims["phone_number_verified"].(bool); !verified {
		return 0
	}
	number, _ := claims["phone_number"].(string)
	digits, ok := phonenumber.Parse(number)
	if !ok {
		return 0
	}
	return digits
}

// stringClaim returns the value of a string claim and whether the claim is present.
func stringClaim(claims jwt.MapClaims, name string) (string, bool, *entity.Error) {
	c, ok := claims[name]
	if !ok {
		return "", false, nil
	}
	s, ok := c.(string)
	if !ok {
		return "", false, errTokenClaimInvalid.With(name, "must be a string")
	}
	return s, true, nil
}

// timeClaim parses a claim in Unix seconds and reports whether the claim is present.
func timeClaim(claims jwt.MapClaims, name string) (time.Time, bool, *entity.Error) {
	c, ok := claims[name]
	if !ok {
		return time.Time{}, false, nil
	}
	s, ok := c.(float64)
	if !ok || s < 0 || s > maxUnixSeconds {
		return time.Time{}, false, errTokenClaimInvalid.With(name, "must be a time in Unix seconds")
	}
	whole, part := math.Modf(s)
	return time.Unix(int64(whole), int64(part*1e9)), true, nil
}
