package botapi

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"net/url"
	"strconv"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
)

// A token is "<bot number>:<secret>". The secret is base64url, and starts with the tenant's number.
// Any node can therefore find the bot without an index of tokens.
const (
	secretChars = 35 // Some libraries require exactly this length.
	tenantChars = 6  // The remaining characters hold 174 random bits.
)

// maxKnownTokens limits Service.tokens to about 2 MB.
const maxKnownTokens = 1 << 15

// failedAuthRate limits how many different wrong tokens one IP address can try.
var failedAuthRate = ratelimit.Per(30, time.Minute)

// A bot is an active bot, as of the start of a request.
type bot struct {
	*pb.Bot
	caller entity.Caller // caller.Number is the bot's ID in the Bot API
	policy *policy.Policy

	tenantName string
}

func (b *bot) user() *User {
	return &User{ID: int64(b.caller.Number), IsBot: true, FirstName: cmp.Or(b.Info.GetSettings().GetName(), b.Info.Username), Username: b.Info.Username}
}

// party returns who pays for the bot's use of shared resources: its owner, or the bot itself if it is the operator's.
func (b *bot) party() limiter.Party { return limiter.PartyOf(b.caller) }

// A tokenKey is a parsed token, without its secret.
type tokenKey struct {
	bot  entity.Ref
	hash [sha256.Size]byte
}

// A tokenState is the result of a token's last check. It never grants access. It keeps a bot that retries a
// revoked token from locking out the other bots at its IP address.
type tokenState uint8

const (
	tokenUnknown tokenState = iota
	tokenRight
	tokenWrong
)

// authenticate checks the {token} in the path, and applies the bot's request rate limit. It reads the bot's
// row every time, so rotation, deletion and suspension take effect at once, with no cache to invalidate across
// nodes. On a follower, that read costs a round trip to the leader.
func (s *Service) authenticate(x *httpapi.Exchange) (*request, error) {
	key, ok := parseToken(x.PathValue("token"))
	if !ok {
		return nil, errUnauthorized
	}
	address := ratelimit.SiteOf(x.ClientIP())
	switch s.tokens.Get(key) {
	case tokenWrong:
		return nil, errUnauthorized
	case tokenUnknown:
		if wait := s.limits.failures.Charge(address, failedAuthRate, 0, s.Now()); wait > 0 {
			return nil, tooManyRequests(wait)
		}
	}
	b, active, err := s.readBot(key.bot)
	if err != nil && !errors.Is(err, errUnauthorized) {
		return nil, err
	}
	if err != nil || subtle.ConstantTimeCompare(b.TokenHash, key.hash[:]) != 1 {
		s.limits.failures.Charge(address, failedAuthRate, 1, s.Now())
		if s.Tenants.Get(key.bot.Tenant) != nil { // A missing tenant may be configured again.
			s.tokens.Put(key, tokenWrong)
		}
		return nil, errUnauthorized
	}
	s.tokens.Put(key, tokenRight)
	if !active {
		return nil, errUnauthorized
	}
	s.recordOwnerUse(b)
	r := s.newRequest(s.ctx, b)
	r.x = x
	if err := r.takeRequest(); err != nil {
		return nil, err
	}
	return r, x.ChargeConnection(b.party())
}

// reauthenticate returns errUnauthorized if the bot's token has stopped working since the request began.
func (r *request) reauthenticate() error {
	b, err := r.loadBot(r.bot.caller.Ref())
	if err == nil && subtle.ConstantTimeCompare(b.TokenHash, r.bot.TokenHash) != 1 {
		return errUnauthorized
	}
	return err
}

// loadBot returns a bot, or errUnauthorized if it is deleted or suspended.
func (s *Service) loadBot(ref entity.Ref) (*bot, error) {
	b, active, err := s.readBot(ref)
	if err == nil && !active {
		return nil, errUnauthorized
	}
	return b, err
}

// readBot is like loadBot, but also returns a bot that is not active.
func (s *Service) readBot(ref entity.Ref) (b *bot, active bool, err error) {
	tenant := s.Tenants.Get(ref.Tenant)
	if tenant == nil {
		return nil, false, errUnauthorized
	}
	loaded, err := callAs[*pb.LoadBotResponse](s, entity.Caller{Tenant: ref.Tenant, Number: ref.ID}, &pb.LoadBotRequest{Bot: ref.ID})
	if err != nil && !isNotFound(err) {
		return nil, false, err
	}
	if loaded.GetBot() == nil {
		return nil, false, errUnauthorized
	}
	b = &bot{Bot: loaded.Bot, caller: entity.BotCaller(ref.Tenant, loaded.Bot.Info.BotId, loaded.Bot.OwnerId), policy: tenant.Policy, tenantName: tenant.Name}
	b.caller.Limited = loaded.Limited
	return b, loaded.Active && !tenant.Suspended, nil
}

// newSecret returns the secret of a new token, and its hash.
func newSecret(t entity.Tenant) (secret string, hash []byte) {
	random := make([]byte, secretChars)
	_, _ = rand.Read(random) // It never fails.
	encode := base64.RawURLEncoding.EncodeToString
	secret = (encode(binary.BigEndian.AppendUint32(nil, uint32(t))) + encode(random))[:secretChars]
	sum := sha256.Sum256([]byte(secret))
	return secret, sum[:]
}

func formatToken(t entity.Tenant, botID, secret string) string {
	return strconv.FormatUint(entity.UserNumber(t, botID), 10) + ":" + secret
}

// parseToken parses a token from a path, where some clients escape the colon.
func parseToken(escaped string) (key tokenKey, ok bool) {
	token, _ := url.PathUnescape(escaped) // On an error the token is empty, which is rejected below.
	id, secret, _ := strings.Cut(token, ":")
	number, err := strconv.ParseUint(id, 10, entity.NumberBits)
	if err != nil || number == 0 || len(secret) != secretChars {
		return key, false
	}
	tenant, err := base64.RawURLEncoding.DecodeString(secret[:tenantChars])
	if err != nil || len(tenant) != 4 {
		return key, false
	}
	ref := entity.Ref{Tenant: entity.Tenant(binary.BigEndian.Uint32(tenant)), Kind: pb.Kind_USER, ID: number}
	return tokenKey{ref, sha256.Sum256([]byte(secret))}, true
}

// recordOwnerUse counts a bot's work as its owner's, because deleting an inactive owner would also delete the bot.
func (s *Service) recordOwnerUse(b *bot) {
	if b.OwnerId != "" {
		s.RecordUse(entity.UserCaller(b.caller.Tenant, b.OwnerId, ""))
	}
}
