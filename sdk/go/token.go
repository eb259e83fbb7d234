package kith

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
)

// identity is the owner of a storage.
type identity struct {
	Tenant string `json:"tenant"`
	User   string `json:"sub"`
}

// unknownTenant is the tenant of Options.UserID until the first token arrives. It is not a valid name.
const unknownTenant = "?"

// inactiveKey returns the key of an outbox item while another user owns the storage.
func (id identity) inactiveKey(item string) string {
	return inactivePrefix + url.PathEscape(id.Tenant+"/"+id.User) + "/" + item
}

type claims struct {
	identity
	Device string `json:"device"`
}

// parseClaims decodes a JWT without verifying its signature.
func parseClaims(token string) (c claims, err error) {
	if parts := strings.Split(token, "."); len(parts) == 3 {
		payload, err := base64.RawURLEncoding.DecodeString(parts[1])
		if err == nil && json.Unmarshal(payload, &c) == nil && c.User != "" {
			return c, nil
		}
	}
	return c, &Error{Code: CodeUnauthorized, Reason: "token_malformed", Message: "the token is not a JWT with a sub claim"}
}

// tokenCache holds the access token. Only the server decides when it expires, because the device's clock may be wrong.
type tokenCache struct {
	lock    chan struct{} // guards current; a channel, so that waiting for a refresh can be canceled
	current string
	expired atomic.Value // the last token that needs replacing

	signingOut atomic.Pointer[Auth] // replaces Options.Auth during SignOut, which has erased the stored session
}

// token returns an access token, and makes its user the owner of the local data.
func (c *Client) token(ctx context.Context) (string, error) {
	t := &c.tokens
	select {
	case t.lock <- struct{}{}:
		defer func() { <-t.lock }()
	case <-ctx.Done():
		return "", ctx.Err()
	}
	if t.current == "" || t.expired.Load() == t.current {
		if err := c.fetchToken(ctx); err != nil {
			return "", err
		}
	}
	claims, err := parseClaims(t.current)
	if err != nil {
		return "", err
	}
	if c.opts.UserID != "" && claims.User != c.opts.UserID {
		return "", &Error{Code: CodeUnauthorized, Reason: "session_mismatch", Message: "the token is not for the user in Options.UserID"}
	}
	if err := c.setOwner(claims.identity); err != nil {
		return "", err
	}
	if c.openEngine(ctx) != nil && ctx.Err() != nil { // An engine that cannot open fails each call instead.
		return "", ctx.Err()
	}
	return t.current, nil
}

func (c *Client) fetchToken(ctx context.Context) error {
	if c.opts.GetToken == nil {
		return &Error{Code: CodeUnauthorized, Reason: "token_expired", Message: "the token has expired, and GetToken is not set"}
	}
	ctx, cancel := context.WithTimeout(ctx, minStallLimit)
	defer cancel()
	getToken := c.opts.GetToken
	if auth := c.tokens.signingOut.Load(); auth != nil {
		getToken = auth.refresh
	}
	token, err := getToken(ctx)
	if hasCode(err, CodeUnauthorized) {
		switch e := toError(err); e.Reason {
		case "own_account_deleted", "refresh_token_reused":
			c.revoke(revocation{cause: e})
		case "device_signed_out": // A restored server also returns this.
			c.revoke(revocation{cause: e, keepOutbox: true})
		}
		return err
	}
	if err == nil {
		_, err = parseClaims(token) // A captive portal may have answered instead of the backend.
	}
	if err != nil {
		return newError(CodeOffline, "get a token: %w", err)
	}
	c.tokens.current = token
	c.tokens.expired.Store("")
	return nil
}

// setOwner records who the local data belongs to. A previous user's outbox is set aside until they return.
func (c *Client) setOwner(owner identity) error {
	c.store.Lock() // Every change of c.owner holds this lock.
	defer c.store.Unlock()
	if c.owner == owner || c.owner == (identity{}) && c.ctx.Err() != nil { // SignOut needs a token, but no data.
		return nil
	}
	stored, err := c.store.Read(inactivePrefix)
	if err != nil {
		return storageError(err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.owner != (identity{}) && c.owner != (identity{unknownTenant, owner.User}) {
		for _, q := range c.outbox {
			c.store.moved[c.owner.inactiveKey(q.ID)] = encodeItem(q)
		}
		c.dropUser()
		err = newError(CodeOffline, "the user has changed") // Never finish one user's request as another.
	}
	c.owner = owner
	c.markUnsaved(ownerKey)
	c.restoreOutbox(stored)
	return err
}

// restoreOutbox moves the owner's inactive items to the front of the outbox. c.store and c.mu must be held.
func (c *Client) restoreOutbox(stored map[string][]byte) {
	values := map[string][]byte{}
	maps.Copy(values, stored)
	maps.Copy(values, c.store.moved)
	var items []*queued
	for key, value := range values {
		owned := strings.HasPrefix(key, c.owner.inactiveKey("")) || strings.HasPrefix(key, identity{unknownTenant, c.owner.User}.inactiveKey(""))
		if !owned || value == nil {
			continue
		}
		c.store.moved[key] = nil
		if q := decodeItem(value); q != nil {
			items = append(items, q)
		} else {
			c.store.moved[outboxPrefix+key] = value // The next Open reports it, and sets it aside.
		}
	}
	slices.SortFunc(items, compareItems)
	c.outbox = append(items, c.outbox...)
	for i, q := range c.outbox {
		q.Order = uint64(i + 1)
		q.Owner = c.owner
		c.markUnsaved(outboxPrefix + q.ID)
	}
	c.outboxChanged.notify()
}

// dropUser disconnects, and deletes the cache and the outbox. c.store and c.mu must be held.
func (c *Client) dropUser() {
	c.disconnect()
	c.stopEngine()
	c.owner = identity{}
	c.outbox = nil
	c.dropCache()
	c.outboxChanged.notify()
	c.store.stale = []string{ownerKey, cachePrefix, outboxPrefix, corruptPrefix}
}

func isTokenExpired(err error) bool {
	if hasCode(err, CodeExpired) {
		return toError(err).Reason == "token_predates_restore"
	}
	return hasCode(err, CodeUnauthorized) && (toError(err).Reason == "token_expired" || toError(err).Reason == "token_outdated")
}
