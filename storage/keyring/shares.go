package keyring

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cloudflare/circl/group"
	"github.com/cloudflare/circl/secretsharing"
)

// holderTimeout limits one request to a holder. A cloud provider's CLI can take several seconds to start.
const holderTimeout = 20 * time.Second

// Errors of single holders, in LockedError.Failures and from Probe.
var (
	ErrWrongKey      = errors.New("this is not the key that the keyring was encrypted with")
	ErrWrongShare    = errors.New("the holder returned a share that does not belong to this keyring")
	ErrNotConfigured = errors.New("the keyring has a share for this holder, but the holder is not configured")
)

// A LockedError means that too few holders returned a valid share.
type LockedError struct {
	Have, Need int
	Failures   map[string]error // by holder name
}

func (e *LockedError) Error() string {
	var text strings.Builder
	fmt.Fprintf(&text, "cannot unlock the keyring: got %d of %d required key shares", e.Have, e.Need)
	for _, name := range slices.Sorted(maps.Keys(e.Failures)) {
		fmt.Fprintf(&text, "; holder %s: %v", name, e.Failures[name])
	}
	return text.String()
}

// sharing is a root key that is split with Shamir's secret sharing over Ristretto255. Feldman's commitment
// verifies each share, because a wrong share would otherwise yield a wrong key without an error.
// A single key file is a sharing of 1 of 1, so all setups use the same code.
type sharing struct {
	Commitment [][]byte       `json:"commitment"` // its length is the threshold
	Shares     []wrappedShare `json:"shares"`     // the share at index i has the ID i+1
}

type wrappedShare struct {
	Holder  string `json:"holder"`
	Wrapped []byte `json:"wrapped"`
}

// Threshold returns the number of holders that must answer to open the keyring.
func (k *Keyring) Threshold() int { return len(k.state.Load().sharing.Commitment) }

// HolderNames returns the sorted names of the holders that have a share.
func (k *Keyring) HolderNames() (names []string) {
	for _, share := range k.state.Load().sharing.Shares {
		names = append(names, share.Holder)
	}
	return names
}

// RootID identifies the root key without revealing it. Rewrap changes it, and Rotate does not.
func (k *Keyring) RootID() string {
	return fmt.Sprintf("%.8x", sha256.Sum256(slices.Concat(k.state.Load().sharing.Commitment...)))
}

// Probe asks all holders for their shares. It returns each holder's error by name, or nil for a valid share.
// Shares that no holder is configured for appear with ErrNotConfigured.
func (k *Keyring) Probe(ctx context.Context, holders Holders) map[string]error {
	_, results := k.state.Load().sharing.collect(ctx, holders, len(holders.ByName))
	return results
}

// splitNewRoot generates a root key, and checks that every holder can return its share of it.
func splitNewRoot(ctx context.Context, holders Holders) (root []byte, s sharing, err error) {
	if holders.Threshold < 1 || holders.Threshold > len(holders.ByName) {
		return nil, s, fmt.Errorf("the threshold is %d, but there are %d key holders", holders.Threshold, len(holders.ByName))
	}
	secret := group.Ristretto255.RandomNonZeroScalar(rand.Reader)
	dealer := secretsharing.New(rand.Reader, uint(holders.Threshold-1), secret)
	for _, element := range dealer.CommitSecret() {
		s.Commitment = append(s.Commitment, must(element.MarshalBinary()))
	}
	for i, name := range slices.Sorted(maps.Keys(holders.ByName)) {
		wrapCtx, cancel := context.WithTimeout(ctx, holderTimeout)
		wrapped, err := holders.ByName[name].Wrap(wrapCtx, must(dealer.ShareWithID(shareID(i)).Value.MarshalBinary()))
		cancel()
		s.Shares = append(s.Shares, wrappedShare{name, wrapped})
		if err == nil {
			_, err = s.unwrap(ctx, holders.ByName[name], i)
		}
		if err != nil {
			return nil, s, fmt.Errorf("key holder %s: %w", name, err)
		}
	}
	return must(secret.MarshalBinary()), s, nil
}

func shareID(index int) group.Scalar {
	return group.Ristretto255.NewScalar().SetUint64(uint64(index + 1))
}

func (s sharing) recoverRoot(ctx context.Context, holders Holders) ([]byte, error) {
	threshold := len(s.Commitment)
	if threshold == 0 {
		return nil, ErrDamaged
	}
	shares, results := s.collect(ctx, holders, threshold)
	if len(shares) < threshold {
		maps.DeleteFunc(results, func(_ string, err error) bool { return err == nil })
		return nil, &LockedError{Have: len(shares), Need: threshold, Failures: results}
	}
	secret, err := secretsharing.Recover(uint(threshold-1), slices.Collect(maps.Values(shares)))
	if err != nil {
		return nil, err
	}
	return secret.MarshalBinary()
}

// An answer is the result of asking one holder.
type answer struct {
	holder string
	index  int
	share  secretsharing.Share
	err    error
}

// collect asks all holders at once, until it has enough different shares or all have answered. It returns the
// shares by index, and the results by holder name.
func (s sharing) collect(ctx context.Context, holders Holders, enough int) (map[int]secretsharing.Share, map[string]error) {
	ctx, cancel := context.WithCancel(ctx) // Ends the goroutines of slower holders.
	defer cancel()
	answers := make(chan answer, len(holders.ByName))
	for name, holder := range holders.ByName {
		go func() { answers <- s.ask(ctx, name, holder) }()
	}
	shares := map[int]secretsharing.Share{}
	results := map[string]error{}
	for len(results) < len(holders.ByName) && len(shares) < enough {
		a := <-answers
		results[a.holder] = a.err
		if a.err == nil {
			shares[a.index] = a.share
		}
	}
	for i, share := range s.Shares {
		if _, found := shares[i]; !found && holders.ByName[share.Holder] == nil {
			results[share.Holder] = ErrNotConfigured
		}
	}
	return shares, results
}

// ask requests the share with the holder's name. A holder with an unknown name tries every share, so that a
// saved key still works if its name was changed or forgotten.
func (s sharing) ask(ctx context.Context, name string, holder Holder) answer {
	a := answer{holder: name, err: ErrWrongKey}
	own := slices.IndexFunc(s.Shares, func(share wrappedShare) bool { return share.Holder == name })
	for i := range s.Shares {
		if a.err != nil && (own < 0 || own == i) {
			a.index = i
			a.share, a.err = s.unwrap(ctx, holder, i)
		}
	}
	return a
}

// unwrap returns the verified share at index.
func (s sharing) unwrap(ctx context.Context, holder Holder, index int) (secretsharing.Share, error) {
	ctx, cancel := context.WithTimeout(ctx, holderTimeout)
	defer cancel()
	share := secretsharing.Share{ID: shareID(index), Value: group.Ristretto255.NewScalar()}
	value, err := holder.Unwrap(ctx, s.Shares[index].Wrapped)
	if err != nil {
		return share, err
	}
	var commitment secretsharing.SecretCommitment
	for _, encoded := range s.Commitment {
		element := group.Ristretto255.NewElement()
		if element.UnmarshalBinary(encoded) != nil {
			return share, ErrDamaged
		}
		commitment = append(commitment, element)
	}
	if share.Value.UnmarshalBinary(value) != nil || !secretsharing.Verify(uint(len(commitment)-1), share, commitment) {
		return share, ErrWrongShare
	}
	return share, nil
}
