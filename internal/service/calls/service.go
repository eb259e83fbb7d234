// Package calls implements Calls.Servers. It runs this node's TURN relay, assigns each call to one node's
// relay, and gives credentials to the devices that have joined the call.
package calls

import (
	"bytes"
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/cluster"
	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
	"kith.example/internal/turnrelay"
	"kith.example/storage/keyfile"
)

const (
	// credentialTTL outlasts most calls, because a renewal needs an ICE restart.
	credentialTTL = 4 * time.Hour
	// checkTTL is the lifetime of the credentials for a reachability check.
	checkTTL = time.Minute
	// requestTimeout limits Calls.Servers. It allows for a leader election.
	requestTimeout = 15 * time.Second
	// peerTimeout is how long a relay's node may take to answer before the call moves to another node.
	peerTimeout = 3 * time.Second
	// maxAssignments limits how often one request tries to replace a call's relay.
	maxAssignments = 3
)

// Deps are the dependencies of a Service.
type Deps struct {
	Registry      *entity.Registry
	Node          *cluster.Node
	DefaultListen string // used if Config.Listen is empty
	Secret        []byte // keys the hashes that identify participants to a relay
	Limiter       *limiter.Limiter
	Log           *slog.Logger
	Metrics       prometheus.Registerer
}

// Service serves Calls.Servers. It is safe for concurrent use.
type Service struct {
	Deps
	config         Config
	externalSecret string
	relay          *turnrelay.Relay // nil with an external TURN server
	instance       string           // distinguishes this process from earlier ones, whose allocations are lost
	admitAt        func(ctx context.Context, node string, req admitRequest) ([]*pb.IceServer, error)

	mu       sync.Mutex                   // guards admitted, and keeps it consistent with the relay
	admitted map[entity.Ref][]participant // by user, oldest first
}

// Open starts the built-in relay, unless cfg names an external one. Call it before deps.Node opens.
func Open(cfg Config, deps Deps) (*Service, error) {
	s := &Service{Deps: deps, config: cfg, instance: rand.Text()[:8], admitted: map[entity.Ref][]participant{}}
	s.admitAt = cluster.AtNode(deps.Node, admitMethod, s.admit)
	if cfg.IsExternal() {
		return s, s.readExternalSecret()
	}
	return s, s.listen()
}

func (s *Service) readExternalSecret() error {
	secret, err := keyfile.ReadPrivate(s.config.TURNSecretFile)
	if err != nil {
		return fmt.Errorf("read calls.turn_secret_file: %w", err)
	}
	s.externalSecret = string(bytes.TrimSpace(secret))
	if s.externalSecret == "" {
		return errors.New("calls.turn_secret_file is empty; write the TURN server's shared secret to it")
	}
	return nil
}

func (s *Service) listen() (err error) {
	cfg := turnrelay.Config{Listen: cmp.Or(s.config.Listen, s.DefaultListen), MaxMbit: s.config.MaxMbit, Limiter: s.Limiter, Metrics: s.Metrics, Now: time.Now}
	s.relay, err = turnrelay.Listen(cfg)
	if errors.Is(err, syscall.EADDRINUSE) && s.config.Listen == "" { // A port that the operator never chose must not stop messaging.
		s.Log.Warn("the call relay's default port is in use, so it uses a random one; set calls.listen to a port that your firewall allows",
			"default", cfg.Listen)
		host, _ := splitAddress(cfg.Listen)
		cfg.Listen = net.JoinHostPort(host, "0")
		s.relay, err = turnrelay.Listen(cfg)
	}
	if err != nil {
		return fmt.Errorf("open calls.listen: %w", err)
	}
	return nil
}

// Close stops the built-in relay.
func (s *Service) Close() error {
	if s.relay == nil {
		return nil
	}
	return s.relay.Close()
}

// Addr returns the address on which the built-in relay listens, or "" with an external TURN server.
func (s *Service) Addr() string {
	if s.relay == nil {
		return ""
	}
	return s.relay.Addr().String()
}

// Check returns this node's relay, with credentials for a test call of one minute. host is used if the
// configuration does not determine the relay's public address. The operator's browser makes the call, because a
// check from the server would not cross its firewall, and an outside probe would be a new dependency.
func (s *Service) Check(host string) []*pb.IceServer {
	id := rand.Text()
	if s.relay != nil {
		time.AfterFunc(checkTTL, func() { s.relay.Revoke(id) })
	}
	return s.issue(limiter.Party{}, id, id, host, checkTTL)
}

// Answer implements httpapi.Handler.
func (s *Service) Answer(from *httpapi.RequestInfo, message proto.Message) (proto.Message, error) {
	ctx, cancel := context.WithTimeoutCause(context.Background(), requestTimeout, errRelayUnavailable)
	defer cancel()
	req := message.(*pb.CallServersRequest)
	p := participant{Caller: from.Caller, Conversation: req.ConversationId, Call: req.CallId}
	assigned, err := s.assign(ctx, p, "", "")
	if err != nil {
		return nil, err
	}
	p.ID = assigned.ParticipantId
	if assigned.Call.GetTopology() == pb.CallState_SFU {
		return s.joinSFU(p)
	}
	if s.relay == nil {
		return newResponse(s.issue(limiter.PartyOf(p.Caller), p.callName(), s.idOf(p), "", credentialTTL), assigned), nil
	}
	return s.joinRelay(ctx, p, from.Host, assigned)
}

// joinRelay admits p to the call's relay. If the call has none that answers, it moves the call to this node.
func (s *Service) joinRelay(ctx context.Context, p participant, host string, assigned *pb.AssignCallRelayResponse) (_ *pb.CallServersResponse, err error) {
	for attempt := 0; ; attempt++ {
		if node, instance, ok := strings.Cut(assigned.Relay, "/"); ok {
			peerCtx, cancel := context.WithTimeout(ctx, peerTimeout)
			servers, err := s.admitAt(peerCtx, node, admitRequest{Instance: instance, Host: host, Participant: p})
			cancel()
			if err == nil {
				return newResponse(servers, assigned), nil
			}
		}
		if attempt == maxAssignments || ctx.Err() != nil {
			return nil, errRelayUnavailable
		}
		if assigned, err = s.assign(ctx, p, assigned.Relay, s.Node.Status().Node+"/"+s.instance); err != nil {
			return nil, err
		}
	}
}

// assign checks that p has joined, and replaces the call's relay if it is still previous.
func (s *Service) assign(ctx context.Context, p participant, previous, relay string) (*pb.AssignCallRelayResponse, error) {
	return invoke.Call[*pb.AssignCallRelayResponse](ctx, s.Node, s.Registry, p.Caller,
		&pb.AssignCallRelayRequest{ConversationId: p.Conversation, CallId: p.Call, Previous: previous, Relay: relay})
}

func newResponse(servers []*pb.IceServer, assigned *pb.AssignCallRelayResponse) *pb.CallServersResponse {
	return &pb.CallServersResponse{
		IceServers: servers, RelayVersion: assigned.Call.GetRelayVersion(), ExpiresAt: time.Now().Add(credentialTTL).UnixMilli(),
	}
}

// issue returns this node's relay or the external one, with new credentials.
func (s *Service) issue(party limiter.Party, call, id, host string, ttl time.Duration) []*pb.IceServer {
	if s.relay == nil {
		username, password := turnrelay.Credentials(s.externalSecret, id, ttl)
		return []*pb.IceServer{{Urls: s.config.TURNURLs, Username: username, Credential: password}}
	}
	username, password := s.relay.Admit(party, call, id, ttl)
	link := "turn:" + publicAddress(s.config.PublicAddress, s.relay.Addr(), host)
	// Browsers also use a TURN server for STUN, so direct calls need no stun: URL.
	return []*pb.IceServer{{Urls: []string{link + "?transport=udp", link + "?transport=tcp"}, Username: username, Credential: password}}
}

// publicAddress returns the host:port at which clients reach the relay. See Config.PublicAddress.
func publicAddress(configured string, listen *net.TCPAddr, requestHost string) string {
	host, port := splitAddress(configured)
	if host == "" && !listen.IP.IsUnspecified() {
		host = listen.IP.String()
	}
	return net.JoinHostPort(cmp.Or(host, strings.Trim(requestHost, "[]")), cmp.Or(port, strconv.Itoa(listen.Port)))
}

// idOf returns a participant's ID at the relay. It is a keyed hash, because TURN usernames are not encrypted.
func (s *Service) idOf(p participant) string {
	mac := hmac.New(sha256.New, s.Secret)
	fmt.Fprintln(mac, "relay participant", p.callName(), p.ID)
	return fmt.Sprintf("%x", mac.Sum(nil)[:12])
}
