// Package kith is the Go SDK for the Kith chat server. It keeps a user's chats in sync, stores them for offline
// use, and sends each message exactly once.
//
// Start with [Open]. Read [Client.Chats] and [Client.Timeline], write with [Client.Send], and use [Call] for
// everything else. Clients and timelines are safe for concurrent use. The protobuf messages that they return are
// shared, so do not modify them.
//
// Errors have the type [*Error], except that a canceled operation returns its context's error.
//
// For end-to-end encryption, see package e2ee. Without it, a client refuses to send to an encrypted chat.
package kith

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/sdk/go/api"
	"kith.example/sdk/go/e2ee/enginepb"
	"kith.example/sdk/go/transport"
)

const (
	// openTokenTimeout limits how long Open waits for a token before it shows the stored user's data.
	openTokenTimeout = 3 * time.Second
	// signOutTimeout limits how long SignOut waits for the server.
	signOutTimeout = 5 * time.Second
)

// Options configures a [Client]. Set URL, and one of Token, GetToken and Auth.
type Options struct {
	// URL is the server's address, such as "https://chat.example.com".
	URL string

	// Token is a fixed token. When it expires, the status becomes [SignedOut].
	Token string
	// GetToken returns a new token from your backend. It is retried if it fails or takes 10 s. To stop the client instead,
	// return an [*Error] with [CodeUnauthorized].
	GetToken func(context.Context) (string, error)
	// Auth provides tokens from Kith's built-in sign-in.
	Auth *Auth
	// UserID is the expected user, and is optional. With it, Open returns that user's stored data without waiting for
	// GetToken. A token for another user fails with the reason "session_mismatch", and leaves the data untouched.
	UserID string
	// StayConnected keeps the connection open in the background, for example for calls. See [Client.SetForeground].
	StayConnected bool
	// RecoverEvents makes the server replay missed events in order after a reconnect, for a bot that reads [Client.Events].
	// Each reconnect then transfers a position for every chat.
	RecoverEvents bool

	// Storage holds the cache and the outbox. The default is in memory, and is lost on exit. A token for another
	// user erases the cache, and sets the outbox aside until its user returns. The caller closes it after closing the client.
	Storage Storage
	// Encryption turns end-to-end encryption on, such as e2ee.In("keys"). See [Client.Encryption].
	Encryption *EncryptionOptions
	// OnError receives the errors of background work, such as a full disk. It can be called concurrently, and
	// before Open returns. It must not call Close or SignOut.
	OnError func(*Error)

	App       string           // the program's name in the user's list of devices
	TLS       *tls.Config      // nil uses the system's defaults; a session cache is added if it has none
	MaxOutbox int              // the maximum number of pending and failed items; default 1,000
	Now       func() time.Time // default time.Now
	// MinBackoff and MaxBackoff bound the delay before a retry. The defaults are 500 ms and 20 s.
	MinBackoff, MaxBackoff time.Duration
}

// Status is the state of a client's connection.
type Status string

// The values of [Client.Status].
const (
	Connecting Status = "connecting" // offline: trying to connect, or in the background
	Syncing    Status = "syncing"    // connected, and fetching missed changes
	Online     Status = "online"     // connected and up to date
	SignedOut  Status = "signed_out" // stopped; sign in again, and open a new client
	Closed     Status = "closed"
)

// A Client is one user's device.
type Client struct {
	opts    Options
	http    *http.Client
	ctx     context.Context // canceled when the client stops
	cancel  context.CancelFunc
	workers sync.WaitGroup // all exit when ctx is canceled
	tokens  tokenCache
	store   store
	revoked atomic.Pointer[revocation]

	needSync, needSend, needSave, needHistory, needSubscribe, needProbe trigger
	needConnect, needPause, needReport, needReactions, needDelivery     trigger
	needCatchUp, needThreads, needStreams, needDecrypted                trigger

	mu         sync.Mutex // guards the fields below, and everything that they point to
	status     Status
	owner      identity
	conn       *transport.Conn // nil while offline
	connErr    error
	disconnect func() // ends the current connection and its workers
	cursor     syncCursor
	chats      map[uint64]*chat
	outbox     []*queued                     // oldest first
	lastSent   map[uint64]uint64             // by chat, the seq of the last message that the outbox sent
	senders    map[uint64]context.CancelFunc // by chat, stops the item that is being sent
	views      map[uint64]*view
	watched    map[string]*watchedUser
	listeners  map[chan Event]bool
	announced  map[uint64][]uint64 // by chat, the latest seqs that the listeners received, in ascending order
	hasSynced  bool
	syncing    bool
	partial    bool    // the latest sync skipped unavailable chats
	duringSync []Event // live events, which may be newer than the running sync's responses
	unsaved    changes
	lifecycle
	encryptionState

	threads     map[uint64]*thread     // by the thread's ID
	threadLists map[uint64]*threadList // by the chat's ID

	acknowledged map[uint64][]*queued // by chat, the sent messages that the log does not have yet
	unencrypted  map[uint64]bool      // the chats that this connection has checked while isBehind
	incremental  bool                 // whether the current sync is known to have started from a complete cache

	statusChanged, chatsChanged, outboxChanged, partialChanged notifier
}

// Open loads the stored chats and outbox, and connects in the background. It succeeds while offline.
// ctx applies only to Open itself. Call [Client.Close] to stop the client.
//
// If another client uses the encryption store, Open fails with the reason "store_in_use". If that store is corrupt or
// has another key, Open succeeds, so that the app can sign out. Options.OnError gets the cause, and all calls fail with it.
func Open(ctx context.Context, opts Options) (*Client, error) {
	if err := opts.normalize(); err != nil {
		return nil, err
	}
	c := newClient(opts)
	if err := c.load(); err != nil {
		c.cancel()
		return nil, err
	}
	if err := c.identifyOwner(ctx); err != nil {
		c.cancel()
		c.workers.Wait()
		return nil, err
	}
	if err := c.openEngine(ctx); hasReason(err, reasonStoreInUse) {
		c.cancel()
		c.workers.Wait()
		return nil, err
	}
	if opts.Encryption != nil {
		c.workers.Go(func() { c.work(c.ctx, c.needDecrypted, 0, c.fillEncryptedTimelines) })
	}
	c.expire()
	c.workers.Go(c.stayConnected)
	c.workers.Go(c.saveChanges)
	c.workers.Go(c.runTimers)
	c.workers.Go(func() { c.work(c.ctx, c.needPause, flushPollInterval, c.pauseIfFlushed) })
	return c, nil
}

// identifyOwner decides whose data a new client shows.
func (c *Client) identifyOwner(ctx context.Context) error {
	if c.opts.UserID != "" && c.opts.GetToken != nil {
		if c.owner.User == c.opts.UserID {
			return nil
		}
		err := c.setOwner(identity{unknownTenant, c.opts.UserID})
		if hasCode(err, CodeStorage) {
			return err
		}
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, openTokenTimeout)
	defer cancel()
	_, err := c.token(ctx)
	if hasCode(err, CodeUnauthorized) && c.opts.GetToken == nil {
		return err
	}
	return nil // If GetToken fails, the app still needs a client to call SignOut.
}

func (o *Options) normalize() error {
	if u, err := url.Parse(o.URL); err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return newError(CodeInvalid, "%q is not a valid server URL; use a URL such as https://chat.example.com", o.URL)
	}
	if o.Auth != nil {
		o.Token = o.Auth.accessToken()
		o.GetToken = o.Auth.refresh
	}
	if o.Token == "" && o.GetToken == nil {
		return newError(CodeInvalid, "one of Token, GetToken and Auth is required")
	}
	if o.Encryption != nil {
		if err := o.Encryption.check(); err != nil {
			return err
		}
	}
	if o.Storage == nil {
		o.Storage = &MemoryStorage{}
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	o.TLS = withSessionCache(o.TLS)
	o.URL = strings.TrimSuffix(o.URL, "/")
	o.MaxOutbox = cmp.Or(o.MaxOutbox, defaultMaxOutbox)
	o.MinBackoff = cmp.Or(o.MinBackoff, defaultMinBackoff)
	o.MaxBackoff = max(o.MinBackoff, cmp.Or(o.MaxBackoff, defaultMaxBackoff))
	return nil
}

func newClient(opts Options) *Client {
	c := &Client{
		opts: opts, http: newHTTPClient(opts.TLS), status: Connecting, disconnect: func() {},
		tokens:   tokenCache{lock: make(chan struct{}, 1), current: opts.Token},
		store:    store{Storage: opts.Storage, moved: map[string][]byte{}},
		needSync: newTrigger(), needSend: newTrigger(), needSave: newTrigger(), needHistory: newTrigger(), needSubscribe: newTrigger(),
		needConnect: newTrigger(), needPause: newTrigger(), needReport: newTrigger(), needReactions: newTrigger(), needDelivery: newTrigger(),
		lifecycle: lifecycle{stallLimit: minStallLimit, cancelAttempt: func() {}},
		chats:     map[uint64]*chat{}, views: map[uint64]*view{}, announced: map[uint64][]uint64{},
		watched: map[string]*watchedUser{}, listeners: map[chan Event]bool{}, unsaved: changes{}, lastSent: map[uint64]uint64{},
		acknowledged: map[uint64][]*queued{}, unencrypted: map[uint64]bool{}, needProbe: newTrigger(), needCatchUp: newTrigger(),
		threads: map[uint64]*thread{}, threadLists: map[uint64]*threadList{}, needThreads: newTrigger(), needStreams: newTrigger(),
		senders: map[uint64]context.CancelFunc{},
	}
	c.needDecrypted = newTrigger()
	c.encrypted = map[uint64]*enginepb.ChatUpdate{}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.transfers, c.cancelTransfers = context.WithCancel(c.ctx)
	return c
}

// withSessionCache returns a copy of config that resumes TLS sessions, so that a reconnect needs no certificates.
func withSessionCache(config *tls.Config) *tls.Config {
	config = cmp.Or(config.Clone(), &tls.Config{})
	if config.ClientSessionCache == nil {
		config.ClientSessionCache = tls.NewLRUClientSessionCache(0)
	}
	return config
}

func newHTTPClient(config *tls.Config) *http.Client {
	return &http.Client{Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: config, IdleConnTimeout: callTimeout}}
}

// UserID returns the signed-in user's ID. It is empty if Options.UserID is, and the device has never had a token.
func (c *Client) UserID() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.owner.User
}

// Status returns the state of the connection.
func (c *Client) Status() Observable[Status] {
	return Observable[Status]{c, c.ctx, &c.statusChanged, func() Status { return c.status }}
}

// HasUnavailableChats reports whether a part of the server's cluster is down. The affected chats keep their cached
// state, and messages to them stay in the outbox. The client catches up by itself, and its status stays [Online].
func (c *Client) HasUnavailableChats() Observable[bool] {
	return Observable[bool]{c, c.ctx, &c.partialChanged, func() bool { return c.partial }}
}

// ConnectionError returns why the last connection failed or ended, or nil while connected. Being offline is normal,
// so network and GetToken errors appear only here, and are not passed to Options.OnError.
func (c *Client) ConnectionError() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.connErr
}

// Close disconnects and saves the cache. Unsent items stay in the storage, and are sent after the next [Open].
func (c *Client) Close() error {
	c.stop(Closed)
	c.workers.Wait()
	c.http.CloseIdleConnections()
	return c.save()
}

// SignOut signs this device out, stops the client, and erases the cache, the outbox, the [Auth] session, and the
// encryption keys and history. If the server is unreachable, the data is still erased, but the device stays in the
// user's list of devices.
func (c *Client) SignOut(ctx context.Context) error {
	c.clearMemory(false) // Before stopping, so that the watchers' final values are empty.
	c.stop(SignedOut)
	c.workers.Wait()
	if c.opts.Auth != nil {
		c.tokens.signingOut.Store(c.opts.Auth.copyToMemory())
		defer c.tokens.signingOut.Store(nil)
	}
	err := c.erase(false) // First, because the app may be killed while it waits for the server.
	ctx, cancel := context.WithTimeout(ctx, signOutTimeout)
	defer cancel()
	_ = c.withHTTP(ctx, func(h transport.HTTP) error { // Signing out must work offline.
		claims, _ := parseClaims(h.Token) // withHTTP has checked the token.
		req := &api.SignOutDeviceRequest{Which: &api.SignOutDeviceRequest_DeviceId{DeviceId: claims.Device}}
		return h.Call(ctx, api.DevicesSignOut.Name, req, &api.SignOutDeviceResponse{})
	})
	return err
}

// A revocation is a sign-out by the server. See "Signing out" in docs/sdks.md.
type revocation struct {
	cause      *Error
	keepOutbox bool
}

// revoke stops the client. The data is erased once the connection's workers have exited.
func (c *Client) revoke(r revocation) {
	c.revoked.Store(&r)
	c.mu.Lock()
	c.connErr = r.cause
	c.mu.Unlock()
	c.clearMemory(r.keepOutbox)
	c.stop(SignedOut)
}

func (c *Client) eraseIfRevoked() {
	if r := c.revoked.Load(); r != nil {
		c.report(c.erase(r.keepOutbox))
		c.report(r.cause)
	}
}

// erase deletes the user's data from a stopped client.
func (c *Client) erase(keepOutbox bool) error {
	c.clearMemory(keepOutbox)
	err := errors.Join(c.eraseEngineStore(), c.save())
	if c.opts.Auth != nil {
		err = errors.Join(err, c.opts.Auth.forget())
	}
	if file, ok := c.opts.Storage.(interface{ Purge() error }); ok {
		err = errors.Join(err, storageError(file.Purge()))
	}
	return err
}

func (c *Client) clearMemory(keepOutbox bool) {
	c.store.Lock()
	defer c.store.Unlock()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.owner.User != "" {
		c.erasedOwner = c.owner
	}
	if keepOutbox {
		c.stopEngine()
		c.dropCache()
	} else {
		c.dropUser()
	}
}

// stop sets a final status, and tells the workers to exit.
func (c *Client) stop(status Status) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.status != Closed {
		c.status = status
	}
	c.cancel()
}

// setStatus has no effect on a stopped client. c.mu must be held.
func (c *Client) setStatus(status Status) {
	if c.ctx.Err() == nil && c.status != status {
		c.status = status
		c.statusChanged.notify()
	}
}

// stoppedError returns nil unless the client has stopped.
func (c *Client) stoppedError() error {
	switch c.Status().Get() {
	case SignedOut:
		return newError(CodeUnauthorized, "the user is signed out")
	case Closed:
		return newError(CodeInvalid, "the client is closed")
	}
	return nil
}

// report passes err, unless it is nil, to Options.OnError. No lock may be held.
func (c *Client) report(err error) {
	if err != nil && c.opts.OnError != nil {
		c.opts.OnError(toError(err))
	}
}
