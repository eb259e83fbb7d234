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
	"strings"
	"time"
	"unicode/utf8"

	"github.com/alexedwards/argon2id"
	"github.com/trustelem/zxcvbn/frequency"
	"golang.org/x/text/unicode/norm"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
	"kith/gateway/ratelimit"
)

var passwordSignUp = entity.NewBool("password_sign_up", false, entity.Setting[bool]{
	Profiles: map[string]bool{"baba": true, "easemob": true, "dev": true, "bench": true},
	About:    "lets people sign up with nothing but a username and a password. Nobody can help them if they forget it."})

const (
	// leastPassword and mostPassword bound a password, in characters.
	leastPassword, mostPassword = 8, 256
	// maxHashQueue bounds the passwords that wait to be hashed. 32 take about three seconds.
	maxHashQueue = 32
	// maxRangeBytes bounds an answer about breached passwords. Usual ones have 80 KB.
	maxRangeBytes = 1 << 20
)

// cost is what OWASP recommends for argon2id. Each hash names its own, so it can be raised.
var cost = &argon2id.Params{Memory: 19 << 10, Iterations: 2, Parallelism: 1, SaltLength: 16, KeyLength: 32}

// usualTries is how many passwords an address sends before it waits apart from the others. So it takes hundreds of addresses to fill their queue.
var usualTries = ratelimit.Per(10, 5*time.Minute)

// hashing keeps passwords from taking the cores that messages need. A quarter of the cores hash, at
// least one, and each rests for as long as it has worked (BenchmarkPasswords).
type hashing struct {
	queue, cores chan struct{}
	reserve      chan struct{} // the queue of devices that are known or signed in
	eager        chan struct{} // the queue of addresses that have exceeded usualTries
	tries        ratelimit.Buckets[netip.Prefix]
	addresses    *ratelimit.Addresses // none has more than an eighth of the queue
}

func newHashing() *hashing {
	return &hashing{
		queue: make(chan struct{}, maxHashQueue), reserve: make(chan struct{}, maxHashQueue),
		eager: make(chan struct{}, maxHashQueue/2), tries: ratelimit.NewBuckets[netip.Prefix](),
		cores: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/4)), addresses: ratelimit.NewAddresses(maxHashQueue / 8),
	}
}

func (h *hashing) do(ctx context.Context, from netip.Addr, known bool, hash func() error) error {
	busy := entity.Errorf(entity.Overloaded, "too many people sign in with a password just now; try again in a moment")
	queue := h.queue
	if known {
		queue = h.reserve
	} else if h.tries.Take(ratelimit.SiteOf(from), usualTries, time.Now()) > 0 {
		queue = h.eager
	}
	if !h.addresses.Take(ratelimit.SiteOf(from)) {
		return busy
	}
	defer h.addresses.Release(ratelimit.SiteOf(from))
	select {
	case queue <- struct{}{}:
		defer func() { <-queue }()
	default:
		return busy
	}
	select {
	case h.cores <- struct{}{}:
	case <-ctx.Done():
		return busy
	}
	defer func(began time.Time) { time.AfterFunc(time.Since(began), func() { <-h.cores }) }(time.Now())
	return hash()
}

// peppered returns what is hashed. Rows alone are not enough to try passwords, and different keyboards
// give the same one.
func (v *visit) peppered(password string) string {
	return v.sealed("password", norm.NFKC.String(password))
}

// newPassword returns the credential for a password that is good enough.
func (v *visit) newPassword(way pb.Credential_Way, password, username string) (*pb.Proved, error) {
	if n := utf8.RuneCountInString(password); n < leastPassword || n > mostPassword {
		return nil, entity.Errorf(entity.Invalid, "a password has from %d to %d characters", leastPassword, mostPassword)
	}
	if obvious(password, username) {
		return nil, entity.Errorf(entity.Invalid, "this password is too easy to guess; choose another")
	}
	if v.breached(password) {
		return nil, entity.Errorf(entity.Invalid, "this password was stolen somewhere else, so attackers try it first; choose another")
	}
	c := &pb.Credential{Way: way, Name: rand.Text()}
	return challenge(c), v.hashing.do(v.ctx, v.From, v.Caller.User != "", func() (err error) {
		c.Verifier, err = argon2id.CreateHash(v.peppered(password), cost)
		return err
	})
}

// obvious reports whether a password is the username, a common one, a name, an English word or a run of letters or keys, also backwards, or has at most four different characters.
// zxcvbn could judge all of that, but would build its tables at each start of the program.
func obvious(password, username string) bool {
	letters := []rune(strings.ToLower(strings.TrimSpace(norm.NFKC.String(password))))
	forwards := string(letters)
	slices.Reverse(letters)
	for _, guess := range []string{forwards, string(letters)} {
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
	slices.Sort(letters)
	return len(slices.Compact(letters)) <= 4
}

// breached asks for all stolen passwords whose hash begins like that of this one.
func (v *visit) breached(password string) (found bool) {
	if v.BreachedPasswords == "" {
		return false
	}
	hash := fmt.Sprintf("%X", sha1.Sum([]byte(password)))
	_ = v.reach(v.asking, func(ctx context.Context) error { // If it fails, people can still change a password.
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, v.BreachedPasswords+hash[:5], nil)
		if err != nil {
			return errors.New("its address is not valid")
		}
		resp, err := web.Do(req)
		if err != nil {
			return errors.Unwrap(err) // Without the address, which has a part of the hash.
		}
		all, err := io.ReadAll(io.LimitReader(resp.Body, maxRangeBytes))
		if found = bytes.Contains(all, []byte(hash[5:])); resp.StatusCode != http.StatusOK {
			err = fmt.Errorf("it has answered %d", resp.StatusCode)
		}
		return errors.Join(err, resp.Body.Close())
	})
	return found
}

// checkPassword counts a guess at a name before it is checked, so that many at once are no more than one
// after the other. It does the same work if there is no account or no password.
func (v *visit) checkPassword(name string, at account, way pb.Credential_Way, password string) (*pb.Proved, error) {
	stored := pb.FindCredential(at.GetCredentials(), way, "")
	p, guesses := challenge(&pb.Credential{Way: way, Name: stored.GetName()}), v.sealed("guesses", way.String(), name)
	if _, err := v.begin(guesses, p, v.device, at.GetKnown()); err != nil {
		return nil, err
	}
	right := false
	err := v.hashing.do(v.ctx, v.From, at.GetKnown(), func() (err error) {
		if stored == nil {
			_, err = argon2id.CreateHash(v.peppered(password), cost)
		} else {
			right, err = argon2id.ComparePasswordAndHash(v.peppered(password), stored.Verifier)
		}
		return err
	})
	if err == nil && !right {
		return nil, entity.Errorf(entity.Denied, "this password is not right")
	}
	p.WrongTries = v.withdraw(guesses, p)
	return p, err
}

// byPassword checks a name and a password, or takes them for a new account.
func (v *visit) byPassword(req *pb.FinishSignInRequest) (in entry, err error) {
	var at account
	name := strings.ToLower(strings.TrimLeft(strings.TrimSpace(req.Proof.GetName()), "@"))
	if _, c, notAddress := v.address(name); notAddress == nil {
		name = c.Name
		at, err = v.lookUp(c)
	} else if at, err = v.lookUpUsername(name); err == nil && req.SignUp && len(at.GetCredentials()) == 0 {
		return v.signUpByPassword(req, name)
	}
	if err != nil {
		return in, err
	}
	p, err := v.checkPassword(name, at, pb.Credential_PASSWORD, req.Proof.GetAnswer())
	if req.SignUp && err != nil && entity.Public(err).Code == entity.Denied { // With the right password it is a repeated request.
		err = entity.Errorf(entity.Conflict, "this name cannot be used for a new account; choose another username")
	}
	return entry{user: at.user, first: p}, err
}

func (v *visit) lookUpUsername(username string) (account, error) {
	found, err := call[*pb.FindNameResponse](v, ratelimit.Stranger(v.Number, v.From), &pb.FindNameRequest{Username: username})
	if err != nil && entity.Public(err).Code != entity.NotFound {
		return account{}, err
	}
	return v.look(found.GetUserId())
}

// signUpByPassword takes a username for a new user. The account follows from that by itself, so a server
// that stops before Enter leaves no username without one. A repeated request computes the same user id.
func (v *visit) signUpByPassword(req *pb.FinishSignInRequest, username string) (in entry, err error) {
	switch {
	case !passwordSignUp.Of(v.Policy) || !user.CreateUsers.Of(v.Policy):
		return in, entity.Errorf(entity.Denied, "a username and a password are not enough for a new account here")
	case req.RequestId == "":
		return in, entity.Errorf(entity.Invalid, "a sign-up with a password needs a request_id")
	}
	if err := v.spend(v.newcomers()); err != nil {
		return in, err
	}
	in = entry{user: v.newUserID(username, req.RequestId), create: true}
	if at, err := v.look(in.user); err != nil || at.Exists {
		return in, cmp.Or[error](err, entity.Errorf(entity.Conflict, "this request has created an account already; use a new request_id"))
	}
	if in.first, err = v.newPassword(pb.Credential_PASSWORD, req.Proof.Answer, username); err == nil {
		_, err = call[*pb.SignUpByNameResponse](v, v.as(in.user), &pb.SignUpByNameRequest{Username: username, Password: in.first.Credential})
	}
	return in, err
}

func (v *visit) setPassword(req *pb.SetPasswordRequest) (*pb.SetPasswordResponse, error) {
	way := pb.Credential_PASSWORD
	if req.Second {
		way = pb.Credential_SECOND_PASSWORD
	}
	own, err := v.look(v.Caller.User)
	if err != nil {
		return nil, err
	}
	p, err := v.newPassword(way, req.Password, own.Username)
	switch {
	case err != nil:
		return nil, err
	case strings.Contains(strings.ToLower(req.Hint), strings.ToLower(req.Password)):
		return nil, entity.Errorf(entity.Invalid, "the hint must not contain the password")
	}
	p.Credential.Label = req.Hint
	return &pb.SetPasswordResponse{}, v.keep(&pb.KeepCredentialRequest{Proved: p})
}
