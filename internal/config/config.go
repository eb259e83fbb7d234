// Package config loads a server's configuration from a file, the environment and flags. It
// validates and formats the settings, and derives addresses, directories, keys and each tenant's
// policy from them.
package config

import (
	"log/slog"
	"time"

	"kith.example/actors/cluster/membership"
	"kith.example/actors/host"
	"kith.example/actors/policy"
	"kith.example/gateway/certs"
	"kith.example/gateway/httpapi"
	"kith.example/internal/backup"
	"kith.example/internal/legal/processors"
	"kith.example/internal/llm/moderation"
	"kith.example/internal/mcpclient"
	"kith.example/internal/outbound"
	"kith.example/internal/service/assistants"
	"kith.example/internal/service/calls"
	"kith.example/internal/service/files"
	"kith.example/internal/service/gifs"
	"kith.example/internal/service/premium"
	"kith.example/internal/service/previews"
	"kith.example/internal/service/push"
	"kith.example/internal/service/signin"
	"kith.example/internal/service/translate"
	"kith.example/internal/tracing"
	"kith.example/storage/keyring"
)

// Config holds a server's settings. The toml tags are the keys in the configuration file. The environment
// overrides the file, and flags override both. See Default for the defaults.
type Config struct {
	// DataDir is the directory for the store and the server-generated keys. Default "data", relative to
	// the working directory.
	DataDir string `toml:"data_dir"`
	// PublicURL is the URL that users open, without a path, such as "https://chat.example.com". It is used
	// for links and passkeys. Set it if the server is behind a proxy. Default: the TLS certificate's host
	// name, or else the HTTP address.
	PublicURL string `toml:"public_url"`
	// SecurityContact is where to report a vulnerability in this server: a URL that starts with "mailto:", "https://"
	// or "tel:". It is published at /.well-known/security.txt (RFC 9116). Default: none.
	SecurityContact string `toml:"security_contact"`
	// LinkSecret revokes all invite links, calendar addresses and agents' tokens when you set or change it. Use at least 32
	// random characters, and the same value on all nodes. See /docs/backups#encryption-at-rest. Default: none.
	LinkSecret string `toml:"link_secret"`
	// Region is where this server stores data, as shown to users, such as "China" or "EU". If it is set, all
	// cluster nodes, buckets and data processors must declare theirs (see /docs/configure#keep-data-in-one-region). Default: none.
	Region string `toml:"region"`
	// Processors describes the data processors that all tenants share, such as buckets, keyed by processor ID.
	Processors map[string]processors.Label `toml:"processors"`
	// Listen configures the addresses that the server listens on.
	Listen Listen `toml:"listen"`
	// TLS configures certificates.
	TLS certs.Config `toml:"tls"`
	// Operator configures administrative access.
	Operator Operator `toml:"operator"`
	// Storage configures the store's memory and disk usage.
	Storage Storage `toml:"storage"`
	// Encryption configures encryption at rest. See /docs/backups#encryption-at-rest.
	Encryption keyring.Config `toml:"encryption"`
	// Keyring is set by Unlock, unless the data directory is not encrypted.
	Keyring *keyring.Keyring `toml:"-"`
	// Cluster configures replication across nodes. A single server needs none of these settings, and `kith
	// cluster invite` can turn it into a cluster without a restart.
	Cluster membership.Settings `toml:"cluster"`
	// Files configures storage for uploaded images, videos, voice messages and documents.
	Files files.Config `toml:"files"`
	// LinkPreviews configures which sites get link previews. To turn previews off, set
	// tenants.*.policy.link_previews to false.
	LinkPreviews previews.Config `toml:"link_previews"`
	// GIFs configures GIF search. The server sends all requests to the provider. See /docs/files.
	GIFs gifs.Config `toml:"gifs"`
	// Calls configures the relay for voice and video calls. See /docs/install#set-up-calls.
	Calls calls.Config `toml:"calls"`
	// Payments configures the fake payment provider. Each bot has its own account at a real provider.
	Payments Payments `toml:"payments"`
	// Backup configures the backup schedule, retention and destination.
	Backup backup.Config `toml:"backup"`
	// AbandonStores lets a server that has had data start again with an empty data directory. It lists the IDs of
	// the stores to give up, which the server prints when it refuses to start. Default: none.
	AbandonStores []string `toml:"abandon_stores"`
	// Plans are named sets of quotas and other policy values for tenants. See /docs/tenants#set-quotas-with-plans. Default: none.
	Plans map[string]Plan `toml:"plans"`
	// Platform configures the developer portal. See /docs/tenants#run-a-messaging-cloud.
	Platform Platform `toml:"platform"`
	// Tenants are isolated apps, each with its own users and settings. If none are configured, the server
	// has one tenant, "demo", with the "standard" profile.
	Tenants map[string]Tenant `toml:"tenants"`
	// Assistants are AI users backed by a language model, keyed by name. Default: none.
	Assistants map[string]assistants.Config `toml:"assistants"`
	// Origins lists the browser origins that may connect, such as "https://app.example.org" or
	// "http://localhost:3000". Use "*" to allow all. Non-browser clients are not affected. Default: only
	// the server's own host and port, and the Kith app.
	Origins []string `toml:"origins"`
	// Web enables the web client on the HTTP address. Default true.
	Web bool `toml:"web"`
	// Docs enables the API reference and guides at /docs, /openapi.json and /llms.txt. Default true.
	Docs bool `toml:"docs"`
	// Search enables the message search index in <data_dir>/index. Without it, search covers only the
	// latest messages in each conversation. Default true.
	Search bool `toml:"search"`
	// MaxConnections limits the total number of WebSocket and raw TCP connections and of bots' long polls,
	// which can use half of it. The server does not start unless the open file limit (RLIMIT_NOFILE) covers
	// these connections, http.max_conns, the store and the internal listener.
	// Default 10,000, capped at one per 64 KiB of memory.
	MaxConnections int `toml:"max_connections"`
	// MaxConnectionsPerAddress limits connections from one IPv4 address or IPv6 /64 network, except
	// loopback. Connections through a proxy count against the proxy's address unless it is in
	// trusted_proxies. Default 200, enough for an office behind NAT.
	MaxConnectionsPerAddress int `toml:"max_connections_per_address"`
	// TrustedProxies lists the IP addresses or CIDR ranges of your reverse proxies, such as "10.0.0.7" or
	// "10.0.0.0/8". Per-address limits use the client address that these proxies send through PROXY
	// protocol v2 or X-Forwarded-For. From any other source, the PROXY protocol is rejected and
	// X-Forwarded-For is ignored. Default: none.
	TrustedProxies []string `toml:"trusted_proxies"`
	// MaxUnauthenticated limits connections that have not yet sent a valid token. They time out after the
	// longest tenants.*.policy.auth_timeout. At the limit, a new connection evicts the oldest
	// unauthenticated connection from the busiest network. Default 3,000.
	MaxUnauthenticated int `toml:"max_unauthenticated"`
	// HTTP configures limits for HTTP connections and requests.
	HTTP httpapi.Config `toml:"http"`
	// Branding replaces Kith's name and icon in the web client.
	Branding Branding `toml:"branding"`
	// App describes your build of the Kith app for iOS and Android. See /docs/mobile-app.
	App App `toml:"app"`
	// Map configures the street map in the web client.
	Map httpapi.MapConfig `toml:"map"`
	// Log configures logging to standard error.
	Log Log `toml:"log"`
	// Tracing configures OpenTelemetry traces of API calls. See /docs/monitor.
	Tracing tracing.Config `toml:"tracing"`
	// ShutdownTimeout is how long the server waits for clients to disconnect during shutdown. Acknowledged
	// writes are safe regardless of this value. Default 10s, well within the 30 seconds that orchestrators
	// usually allow.
	ShutdownTimeout time.Duration `toml:"shutdown_timeout"`

	// Mailbox and ClockSpeed are set only by `kith dev`.
	Mailbox    *signin.Mailbox `toml:"-"`
	ClockSpeed uint16          `toml:"-"`
	// Clock replaces the system clock in tests.
	Clock host.Clock `toml:"-"`
	// Rehearsal is true if the data directory is a test copy from `kith restore --rehearsal`.
	Rehearsal bool `toml:"-"`
}

// Listen holds addresses in "host:port" form. An empty host means all interfaces, and port 0 picks a free
// port. By default, the server listens only on loopback.
type Listen struct {
	// WS is the address for WebSocket connections to /connection/websocket. Default "127.0.0.1:8000".
	WS string `toml:"ws"`
	// TCP is the address for Kith clients that use raw TCP instead of WebSocket, such as "127.0.0.1:8003".
	// Default: disabled.
	TCP string `toml:"tcp"`
	// HTTP is the address for the web client and the HTTP API. It also accepts WebSocket connections.
	// Default: the same address as ws.
	HTTP string `toml:"http"`
	// Internal is the address for health checks (/healthz, /readyz and /version) and Prometheus (/metrics,
	// which requires a token). Operator commands also use it to discover operator.socket. Default
	// "127.0.0.1:8002".
	Internal string `toml:"internal"`
	// Insecure allows remote clients to connect without TLS or a trusted proxy. Anyone on the network path
	// can then steal tokens and impersonate users. Default false.
	Insecure bool `toml:"insecure"`
	// Shared allows several cluster nodes on one machine to listen on the same ws, tcp and http addresses
	// (SO_REUSEPORT), so that they can exceed the connection limit of a single process. All nodes must run
	// as the same user. Default false, so the server fails to start if an address is in use.
	Shared bool `toml:"shared"`
}

// Payments configures payments for development and tests.
type Payments struct {
	// FakeURL is the address of the fake payment provider, which `kith dev` runs and sets here. Bots without
	// a provider then sell through it, and no money moves. Never set it in production. Default: none.
	FakeURL string `toml:"fake_url"`
}

// Operator configures administrative access. Only operators can access backups, dead letters, profiles and
// other data that may contain messages.
type Operator struct {
	// Socket is the Unix socket for operator commands. Only root and the user who runs the server can
	// connect. Default: <data_dir>/operator.sock.
	Socket string `toml:"socket"`
	// Names lists the host names, such as "kith", that listen.internal accepts in addition to IP addresses
	// and localhost. Other names are rejected to prevent DNS rebinding attacks. Default: none.
	Names []string `toml:"names"`
	// MetricsTokenFile is a file containing the bearer token for /metrics. The token must be at least 32
	// bytes, and the file must have mode 0600. Default: none, so metrics are available only on the
	// operator socket.
	MetricsTokenFile string `toml:"metrics_token_file"`
}

// Storage configures the store. Sizes in bytes can be written as "64MiB" or "1GiB".
type Storage struct {
	// CacheBytes is the size of the block cache. Default 256 MiB (about 1 million messages), capped at 1/8
	// of the machine's or cgroup's memory. The row cache takes another 1/16 of this size.
	CacheBytes int64 `toml:"cache_bytes"`
	// MemTableBytes is the size of the in-memory write buffer. Up to 4 buffers can be in use during
	// flushes. Default 64 MiB, capped at 8 MiB per core and 1/64 of memory.
	MemTableBytes int64 `toml:"mem_table_bytes"`
	// MinFreeBytes is the free disk space below which the server rejects writes. With 0, the server
	// accepts writes until the disk is full, and then stops. Default 1 GiB, which leaves room for
	// compactions.
	MinFreeBytes int64 `toml:"min_free_bytes"`
	// PurgeEvery is how often erased, revoked and expired data is physically removed from disk, from 1h to
	// 30d. A purge rewrites most of the store. Erasing a user triggers an earlier purge, within a budget
	// of 1% of a CPU core. Default 24h.
	PurgeEvery time.Duration `toml:"purge_interval"`
}

// Log configures logging.
type Log struct {
	// Level is the lowest level that is logged: debug, info, warn or error. Default info.
	Level slog.Level `toml:"level"`
	// Format is "text" or "json". Default text.
	Format string `toml:"format"`
}

// A Tenant is an isolated app with its own users and settings.
type Tenant struct {
	// Profile is the built-in policy profile. It is required, except for a single tenant
	// "demo", whose default is "standard" ("dev" with `kith dev`).
	Profile string `toml:"profile"`
	// Plan names one of the plans, whose values override the profile. Default: none.
	Plan string `toml:"plan"`
	// Policy overrides individual settings of the profile and the plan.
	Policy policy.Policy `toml:"policy"`
	// Accounts selects who manages user accounts: "own" if your app issues the tokens, or "kith" if users
	// sign up and sign in through Kith (see sign_in). Default "own", or "kith" with `kith dev`.
	Accounts string `toml:"accounts"`
	// SignIn configures the sign-in methods for accounts = "kith".
	SignIn signin.Config `toml:"sign_in"`
	// Audience is the value that a token's "aud" claim must contain. Set it if your issuer also signs
	// tokens for other services. Default: the claim is not checked.
	Audience string `toml:"audience"`
	// Keys verify the tenant's tokens. Default: a key that the server generates in <data_dir>/keys, which
	// `kith token` signs with.
	Keys KeyFiles `toml:"keys"`
	// Terms is a directory containing your terms and privacy policy, by version and language (see
	// internal/legal for the layout). It is read at startup. policy.accept_terms controls whether users
	// must accept the terms. Default: Kith's built-in privacy notice.
	Terms string `toml:"terms"`
	// Areas is the area map for people nearby, as created by `kith geo areas`. It is read at startup.
	// Default: the built-in map.
	Areas string `toml:"areas"`
	// RunBy is the operator's name and contact details, such as "Harbor Club, help@harbor.example". It is
	// shown to users who are suspended or underage.
	RunBy string `toml:"run_by"`
	// Webhook receives the events of the tenant's conversations. Default: none.
	Webhook outbound.Webhook `toml:"webhook"`
	// Callbacks receive messages in Easemob's format. Their IDs are 1 to 4. Default: none.
	Callbacks map[string]outbound.Callback `toml:"callbacks"`
	// Scanner checks each uploaded file before other users can download it. Default: none.
	Scanner files.Scanner `toml:"scanner"`
	// Translator translates messages for users who opt in. Default: none.
	Translator translate.Translator `toml:"translator"`
	// Transcriber transcribes voice messages for users who opt in. Default: none.
	Transcriber translate.Transcriber `toml:"transcriber"`
	// Premium configures the premium subscription. Default: none.
	Premium premium.Config `toml:"premium"`
	// Processors sets the name, privacy policy and region of each data processor, keyed by processor ID.
	// The list of processors is derived from the other settings.
	Processors map[string]processors.Label `toml:"processors"`
	// Push configures push notification providers. Default: Web Push only, which needs no setup.
	Push push.Config `toml:"push"`
	// Review configures moderation of assistant prompts and answers. Default: only the built-in self-harm
	// rules.
	Review moderation.Config `toml:"review"`
	// MCPServers holds the MCP servers whose tools the tenant's assistants can call, by name. Default: none.
	MCPServers map[string]mcpclient.Config `toml:"mcp_servers"`
	// ContentReview checks posts, comments and unencrypted messages after delivery, and opens a case for each
	// match. Default: none.
	ContentReview moderation.MessageConfig `toml:"content_review"`
	// Calendar defines the business days for appeals and rights requests. Default: Monday to Friday in UTC.
	Calendar Calendar `toml:"calendar"`
}

// Branding is the name and icon that the web client shows on its sign-in page, in the browser's tab and as an
// installed app. All tenants share it.
type Branding struct {
	// Name is the name of your service, such as "Harbor Club". Default: "Kith", and the host name on the sign-in page.
	Name string `toml:"name"`
	// Icon is a square PNG file of at least 192 pixels and at most 256 KiB. 512 pixels look best. It is read at
	// startup. Default: Kith's logo.
	Icon string `toml:"icon"`
}

// HasPhoneNumbers reports whether a tenant's users can have verified phone numbers, from a code or from their tokens.
func (c Config) HasPhoneNumbers(t Tenant) bool {
	return t.Accounts != kithAccounts || t.SignIn.Phone.IsSet() || c.Mailbox != nil
}

// KeyFiles holds the paths of a tenant's token verification keys. Relative paths are resolved against the
// working directory. A token's algorithm must match the setting that lists its key.
type KeyFiles struct {
	// EdDSA, RS256 and ES256 are PEM files containing public keys.
	EdDSA string `toml:"eddsa"`
	RS256 string `toml:"rs256"`
	ES256 string `toml:"es256"`
	// HS256 is a file containing a shared secret of at least 32 bytes. It must have mode 0600.
	HS256 string `toml:"hs256"`
	// JWKS is a JSON Web Key Set file. A token's "kid" header selects the key. All key files are read at
	// startup and on SIGHUP, when removed keys immediately stop working.
	JWKS string `toml:"jwks"`
}

// Default returns the default configuration.
func Default() Config {
	pol, _ := policy.Profile(DefaultProfile) // The default profile always exists.
	return Config{
		Platform: Platform{Plan: freePlan},
		DataDir:  "data",
		Listen:   Listen{WS: "127.0.0.1:8000", Internal: "127.0.0.1:8002"},
		Storage:  Storage{CacheBytes: 256 << 20, MemTableBytes: 64 << 20, MinFreeBytes: 1 << 30, PurgeEvery: 24 * time.Hour},
		Tenants:  map[string]Tenant{demoTenant: {Profile: DefaultProfile, Policy: pol}},

		Web:                      true,
		Docs:                     true,
		Search:                   true,
		MaxConnections:           10_000,
		MaxConnectionsPerAddress: 200,
		MaxUnauthenticated:       3000,

		Cluster:         membership.DefaultSettings(),
		Tracing:         tracing.DefaultConfig(),
		HTTP:            httpapi.DefaultConfig(),
		Files:           files.DefaultConfig(),
		Calls:           calls.DefaultConfig(),
		Encryption:      keyring.Config{Enabled: true},
		Backup:          backup.DefaultConfig(),
		Log:             Log{Level: slog.LevelInfo, Format: "text"},
		ShutdownTimeout: 10 * time.Second,
	}
}
