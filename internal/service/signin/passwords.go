package signin

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha1"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/alexedwards/argon2id"
	"github.com/trustelem/zxcvbn/frequency"
	"golang.org/x/text/unicode/norm"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
	"kith.example/gateway/ratelimit"
	"kith.example/internal/intrusion"
)

var passwordSignUp = policy.NewBool("password_sign_up", false, policy.Setting[bool]{
	Profiles: map[string]bool{"baba": true, "easemob": true, "dev": true, "bench": true},
	About:    "lets users sign up with only a username and password. Only the operator can reset their forgotten passwords."})

const (
	// minPasswordLength and maxPasswordLength are in characters.
	minPasswordLength, maxPasswordLength = 8, 256
	// maxHashesPerCore limits the passwords waiting to be hashed. It lets an app's backend send 25 at once. A long queue
	// does not delay other parties, because they take turns.
	maxHashesPerCore = 320
	// maxRangeBytes limits a response from the breached password service. A typical response is 80 KB.
	maxRangeBytes = 1 << 20
)

// hashParams are OWASP's recommended Argon2id parameters. Each hash records its parameters, so they can be
// raised later.
var hashParams = &argon2id.Params{Memory: 19 << 10, Iterations: 2, Parallelism: 1, SaltLength: 16, KeyLength: 32}

// usualTries is the rate of password attempts above which a network loses its own place in the queue, and shares one
// with all such networks. Filling the visitors' share of the queue therefore takes hundreds of networks.
var usualTries = ratelimit.Per(10, 5*time.Minute)

// hashPool limits the CPU time of password hashing. It uses a quarter of the cores, at least one,
// at a duty cycle of 50%.
//
// Hashing runs in this process at normal priority, and can add a little to the tail latency of messages. A
// low-priority process would get almost no CPU on a busy machine, so nobody could sign in. With a fallback for
// that case, it gains too little to justify a second process.
type hashPool struct {
	queue *limiter.Queue
	tries ratelimit.Buckets[netip.Prefix]
}

func newHashPool(limits *limiter.Limiter) *hashPool {
	cores := max(1, runtime.GOMAXPROCS(0)/4)
	config := limiter.Config{Name: "password_hashing", Capacity: int64(cores * maxHashesPerCore), ErrFull: errPasswordHashingOverloaded}
	return &hashPool{queue: limits.NewQueue(config, cores), tries: ratelimit.NewBuckets[netip.Prefix]()}
}

// hash waits for a core, and calls compute. The request is charged to its caller if it has one, or else to userID if that
// is not empty, or else to its network.
func (rq *request) hash(userID string, compute func() error) error {
	ctx, cancel := context.WithTimeout(rq.ctx, rq.timeout*7/8) // Leave time to hash the password and store the result.
	defer cancel()
	release, err := rq.hashPool.queue.Acquire(ctx, rq.hashingParty(userID))
	if err != nil {
		return err
	}
	began := time.Now()
	defer func() { time.AfterFunc(time.Since(began), release) }()
	return compute()
}

func (rq *request) hashingParty(userID string) limiter.Party {
	switch {
	case rq.Caller.Number != 0:
		return limiter.PartyOf(rq.Caller)
	case userID != "":
		return limiter.PartyOf(rq.as(userID))
	}
	wait := rq.hashPool.tries.Take(ratelimit.SiteOf(rq.From), usualTries, time.Now())
	if wait > 0 {
		return ratelimit.VisitorOf(rq.Number, netip.Addr{})
	}
	return ratelimit.VisitorOf(rq.Number, rq.From)
}

// peppered returns the Argon2id input for a password. The keyed hash prevents offline guessing from leaked
// rows alone, and NFKC normalization makes the password independent of the keyboard.
func (rq *request) peppered(password string) string {
	return rq.sealed("password", norm.NFKC.String(password))
}

// newPassword checks a new password's strength, and returns its hashed credential.
func (rq *request) newPassword(way pb.Credential_Method, password, username string) (*pb.VerifiedProof, error) {
	if n := utf8.RuneCountInString(password); n < minPasswordLength || n > maxPasswordLength {
		return nil, errInvalidPasswordLength.With(minPasswordLength, maxPasswordLength)
	}
	if isWeakPassword(password, username) {
		return nil, errPasswordTooWeak
	}
	if rq.breached(password) {
		return nil, errPasswordBreached
	}
	c := &pb.Credential{Method: way, Name: rand.Text()}
	return challenge(c), rq.hash("", func() (err error) {
		c.Verifier, err = argon2id.CreateHash(rq.peppered(password), hashParams)
		return err
	})
}

// isWeakPassword reports whether a password, read in either direction, is the username, a common password,
// a name, an English word or a key sequence. A password with four or fewer distinct characters is also
// weak. The full zxcvbn estimator is not used, because it builds its tables at every program start.
func isWeakPassword(password, username string) bool {
	chars := []rune(strings.ToLower(strings.TrimSpace(norm.NFKC.String(password))))
	forwards := string(chars)
	slices.Reverse(chars)
	for _, guess := range []string{forwards, string(chars)} {
		if strings.EqualFold(strings.Trim(guess, "@"), username) {
			return true
		}
		for _, list := range frequency.FrequencyLists {
			if slices.Contains(list, guess) {
				return true
			}
		}
		if strings.Contains("01234567890 abcdefghijklmnopqrstuvwxyz йцукенгшщзхъфывапролджэячсмитьбю", guess) {
			return true
		}
	}
	slices.Sort(chars)
	return len(slices.Compact(chars)) <= 4
}

// breached reports whether password appears in a known data breach. It sends only a 5-character prefix of
// the SHA-1 hash (k-anonymity).
func (rq *request) breached(password string) (found bool) {
	if rq.BreachedPasswords == "" {
		return false
	}
	hash := fmt.Sprintf("%X", sha1.Sum([]byte(password)))
	_ = rq.callUpstream(rq.breachUpstream, func(ctx context.Context) error { // Fail open, so that an outage does not block password changes.
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, rq.BreachedPasswords+hash[:5], nil)
		if err != nil {
			return errors.New("invalid breached_passwords URL")
		}
		resp, err := httpClient.Do(req)
		if err != nil {
			return errors.Unwrap(err) // Strip the URL, which contains the hash prefix.
		}
		all, err := io.ReadAll(io.LimitReader(resp.Body, maxRangeBytes))
		found = bytes.Contains(all, []byte(hash[5:]))
		if resp.StatusCode != http.StatusOK {
			err = fmt.Errorf("unexpected status %d", resp.StatusCode)
		}
		return errors.Join(err, resp.Body.Close())
	})
	return found
}

// guessCounter returns the name of the entity that counts the password guesses for name. It is in the shard of near,
// which the sign-in needs anyway.
//
// There is no fallback counter for an unavailable shard, because it would multiply an attacker's guesses.
func (rq *request) guessCounter(near entity.Ref, method pb.Credential_Method, name string) string {
	for attempt := 0; ; attempt++ {
		counter := rq.sealed("guesses", method.String(), name, strconv.Itoa(attempt))
		if entity.Name(rq.Number, counter).Shard() == near.Shard() {
			return counter
		}
	}
}

// checkPassword verifies a password. It records the attempt first, so that concurrent guesses cannot
// exceed the limit. It computes a hash even if the account or password does not exist, so that timing
// reveals neither.
func (rq *request) checkPassword(counter string, at account, way pb.Credential_Method, password string) (*pb.VerifiedProof, error) {
	stored := pb.FindCredential(at.GetCredentials(), way, "")
	p := challenge(&pb.Credential{Method: way, Name: stored.GetName()})
	if _, err := rq.beginAttempt(counter, p, rq.device, at.GetKnown()); err != nil {
		return nil, err
	}
	payer := ""
	if at.GetKnown() { // A device that has signed in before does not compete with strangers.
		payer = at.user
	}
	right := false
	err := rq.hash(payer, func() (err error) {
		if stored == nil {
			_, err = argon2id.CreateHash(rq.peppered(password), hashParams)
		} else {
			right, err = argon2id.ComparePasswordAndHash(rq.peppered(password), stored.Verifier)
		}
		return err
	})
	if err == nil && !right {
		rq.recordEvent(intrusion.PasswordFailed, at.user)
		return nil, errPasswordIncorrect
	}
	p.WrongTries = rq.withdrawAttempt(counter, p)
	return p, err
}

// byPassword handles a sign-in or sign-up with a name and password.
func (rq *request) byPassword(req *pb.FinishSignInRequest) (in signInAttempt, err error) {
	var at account
	name := strings.ToLower(strings.TrimLeft(strings.TrimSpace(req.Proof.GetName()), "@"))
	var refusal error
	if req.SignUp { // A refused sign-up goes on as a sign-in: it may be a retry, and must not reveal whether the name is taken.
		refusal = rq.checkPasswordSignUp(req, name)
	}
	if _, c, notAddress := rq.address(req.Proof.GetName()); notAddress == nil {
		name = c.Name
		at, err = rq.lookUp(c)
	} else if at, err = rq.lookUpUsername(name); err == nil && req.SignUp && refusal == nil && len(at.GetCredentials()) == 0 {
		return rq.signUpByPassword(req, name)
	}
	if err != nil {
		return in, err
	}
	counter := rq.guessCounter(entity.Name(rq.Number, name), pb.Credential_PASSWORD, name)
	p, err := rq.checkPassword(counter, at, pb.Credential_PASSWORD, req.Proof.GetAnswer())
	if req.SignUp && err != nil && entity.Public(err).Code == entity.Denied { // A correct password would mean a retried sign-up.
		err = cmp.Or[error](refusal, errUsernameUnavailable)
	}
	return signInAttempt{user: at.user, first: p}, err
}

func (rq *request) lookUpUsername(username string) (account, error) {
	found, err := call[*pb.FindNameResponse](rq, ratelimit.AnonymousCaller(rq.Number, rq.From), &pb.FindNameRequest{Username: username})
	if err != nil && entity.Public(err).Code != entity.NotFound {
		return account{}, err
	}
	return rq.loadAccount(found.GetUserId())
}

// checkPasswordSignUp returns an error unless the request may create an account.
func (rq *request) checkPasswordSignUp(req *pb.FinishSignInRequest, username string) error {
	if !passwordSignUp.Of(rq.Policy) || !user.CreateUsers.Of(rq.Policy) {
		return errPasswordSignUpDisabled
	}
	invitation, err := rq.requireInvitation(req.Invitation, false)
	if invitation != nil {
		_, err = call[*pb.DescribeInvitationResponse](rq, rq.as(rq.newUserID(username, req.RequestId)), &pb.CheckInvitationRequest{Invitation: invitation})
	}
	return err
}

// signUpByPassword claims a username for a new user. The claim creates the account through a durable tell,
// so a crash cannot leave a username without an account. A retry derives the same user ID.
func (rq *request) signUpByPassword(req *pb.FinishSignInRequest, username string) (in signInAttempt, err error) {
	if req.RequestId == "" {
		return in, entity.ErrFieldRequired.With("request_id")
	}
	if err := rq.requireHome(rq.regionOfClient()); err != nil {
		return in, err
	}
	if err := rq.spend(rq.addressBudget()); err != nil {
		return in, err
	}
	in = signInAttempt{user: rq.newUserID(username, req.RequestId), create: true}
	if at, err := rq.loadAccount(in.user); err != nil || at.Exists {
		return in, cmp.Or[error](err, entity.ErrRequestIDReused)
	}
	if in.first, err = rq.newPassword(pb.Credential_PASSWORD, req.Proof.Answer, username); err == nil {
		_, err = call[*pb.SignUpByNameResponse](rq, rq.as(in.user), &pb.SignUpByNameRequest{
			Username:   username,
			Password:   in.first.Credential,
			Invitation: rq.redeemable(req.Invitation),
		})
	}
	return in, err
}

func (rq *request) setPassword(req *pb.SetPasswordRequest) (*pb.SetPasswordResponse, error) {
	way := pb.Credential_PASSWORD
	if req.Second {
		way = pb.Credential_SECOND_PASSWORD
	}
	own, err := rq.loadAccount(rq.Caller.User)
	if err != nil {
		return nil, err
	}
	p, err := rq.newPassword(way, req.Password, own.Username)
	switch {
	case err != nil:
		return nil, err
	case strings.Contains(strings.ToLower(req.Hint), strings.ToLower(req.Password)):
		return nil, errHintContainsPassword
	}
	p.Credential.Label = req.Hint
	return &pb.SetPasswordResponse{}, rq.storeCredential(&pb.StoreCredentialRequest{Proved: p})
}
