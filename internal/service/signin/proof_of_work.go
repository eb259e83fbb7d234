package signin

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"time"

	altcha "github.com/altcha-org/altcha-lib-go/v2"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/gateway/ratelimit"
)

var workDifficulty = policy.NewInt("proof_of_work_difficulty", 1000, policy.Setting[int]{Unit: "attempts", Min: 1, Max: 10_000,
	About: "is the average number of attempts needed to solve the proof of work for a verification code. The maximum is twice the " +
		"average. An attempt takes 1 to 3 ms in a browser."})

// workIterations is the PBKDF2 iteration count of one attempt. Creating a challenge and verifying a
// solution each cost the server one attempt. Tests lower it.
var workIterations = 5000

const (
	// workTTL is how long a client has to solve a challenge. It also limits how many solutions an attacker can prepare.
	workTTL = 5 * time.Minute
	// maxSolutionBytes limits an encoded solution, which is typically about 700 bytes.
	maxSolutionBytes = 2048
)

// newProofOfWork returns an ALTCHA v2 challenge as JSON. The library checks expiry against the
// system clock, so this file does not use the node's.
//
// ALTCHA has libraries for Go, browsers and phones. A CAPTCHA service would need an account, and would see users'
// IP addresses.
func (rq *request) newProofOfWork(recipient *pb.Credential) (string, error) {
	work, err := altcha.CreateChallenge(altcha.CreateChallengeOptions{
		Algorithm: "PBKDF2/SHA-256", DeriveKey: altcha.DeriveKeyPBKDF2(), Cost: workIterations,
		Counter: new(rand.IntN(2 * workDifficulty.Of(rq.Policy))), ExpiresAt: new(time.Now().Add(workTTL)),
		HMACSignatureSecret: rq.workKey(recipient),
	})
	if err != nil {
		return "", fmt.Errorf("create proof of work: %w", err)
	}
	text, err := json.Marshal(work)
	return string(text), err
}

// checkProofOfWork verifies a base64-encoded ALTCHA payload, and marks its challenge as used.
func (rq *request) checkProofOfWork(recipient *pb.Credential, solution string) error {
	var payload altcha.Payload
	text, err := base64.StdEncoding.DecodeString(solution)
	if err != nil || len(solution) > maxSolutionBytes || json.Unmarshal(text, &payload) != nil {
		return entity.ErrFieldInvalid.With("proof_of_work", `must be the base64 encoding of {"challenge": …, "solution": …}`)
	}
	result, err := altcha.VerifySolution(altcha.VerifySolutionOptions{
		Challenge: payload.Challenge, Solution: payload.Solution, DeriveKey: altcha.DeriveKeyPBKDF2(), HMACSignatureSecret: rq.workKey(recipient),
	})
	if err != nil || !result.Verified && !result.Expired {
		return errProofOfWorkInvalid
	}
	key := budgetKey{rq.Number, payload.Challenge.Parameters.Nonce}
	once := ratelimit.Per(1, workTTL)
	if result.Expired || rq.budgets.solutions.Take(key, once, time.Now()) > 0 {
		return errProofOfWorkExpired
	}
	return nil
}

// workKey returns the signing key of a challenge, which binds it to the device and the recipient.
func (rq *request) workKey(recipient *pb.Credential) string {
	return string(rq.tickets.mac("proof of work", fmt.Appendf(nil, "%q %q", rq.device, recipient.Name)))
}
