package adminapi

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"kith.example/actors/entity"
	"kith.example/gateway/httpapi"
)

// Admin implements the operator's administrative actions.
type Admin interface {
	// Backup creates a backup and returns its path or "s3:NAME". The name defaults to a timestamp.
	Backup(name string) (dir string, files BackupFiles, err error)
	// KeyReminder explains how to save the encryption key. It returns "" once a saved key has been verified.
	KeyReminder() string
	// CheckFiles checks the stored file objects against the rows that reference them. It returns a
	// files.CheckResult.
	CheckFiles(FilesCheckRequest) (any, error)
	// DeadLetters returns at most limit tells that are parked or wait for another server, and
	// the total number of such tells.
	DeadLetters(limit int) ([]entity.DeadLetter, int, error)
	// ReplayDeadLetters redelivers all parked tells and returns how many there were.
	ReplayDeadLetters() (int, error)
	// Erase erases a user. It returns when the user's own data is deleted.
	Erase(tenant, user string) (EraseResult, error)
	// Permit authorizes a data export and, unless the request is silent, notifies the user's devices. It
	// must be called before Export, which writes all data stored about the user.
	Permit(req ExportRequest) (entity.Caller, error)
	Export(to io.Writer, who entity.Caller, language string) error
	// Mark sets or removes a user's mark, such as "verified", and returns the previous mark.
	Mark(MarkRequest) (before string, err error)
	// Record adds an operator's action to the audit log, and waits until it is durable. Call it before acting.
	Record(OperatorAction) error
	// Keys optionally creates or revokes a server key, then lists the tenant's keys.
	Keys(operator string, req KeysRequest) (Keys, error)
	// Token issues a user token for a stored tenant.
	Token(operator string, req TokenRequest) (Token, error)
	// Search returns the status of the search index. If rebuild is true, it first discards the index.
	Search(rebuild bool) (SearchIndex, error)
	// Clock returns the server's time and the system time.
	Clock() Clock
	// AcceptClock makes the server trust and follow the system clock.
	AcceptClock() (Clock, error)
	// Cluster runs the cluster operation named by Do, or returns the cluster's status if Do is empty.
	Cluster(ClusterRequest) (any, error)
	// Tail returns the conversation events after the cursor req.After.
	Tail(operator string, req TailRequest) (TailResult, error)
}

// adminPath is the path prefix of the operator endpoints.
const adminPath = "/admin/"

// maxDeadLetters limits the dead letters in one response to about 200 KB of JSON. A longer list would add
// little, since that many failures usually share one cause.
const maxDeadLetters = 1000

// A BackupRequest is the body of POST /admin/backup.
type BackupRequest struct {
	Dir string `json:"dir"` // name in the backup directory, or a full path; defaults to a timestamp
}

// A BackupResult is the response of POST /admin/backup.
type BackupResult struct {
	Dir    string      `json:"dir"`
	TookMs int64       `json:"took_ms"`
	Files  BackupFiles `json:"files"`

	KeyReminder string `json:"key_reminder,omitempty"`
}

// BackupFiles summarizes the uploaded file objects in a backup.
type BackupFiles struct {
	Objects int64 `json:"objects"`
	Bytes   int64 `json:"bytes"`
	Lost    int64 `json:"lost,omitempty"`  // objects left out because they are missing or corrupt
	InS3    bool  `json:"in_s3,omitempty"` // the objects are stored in S3 and not included in the backup
}

// A FilesCheckRequest is the body of POST /admin/files/check. The response is a files.CheckResult.
type FilesCheckRequest struct {
	Delete  bool `json:"delete"`  // delete unreferenced objects
	Read    bool `json:"read"`    // read every object to detect corruption
	Encrypt bool `json:"encrypt"` // replace plaintext objects with encrypted copies
}

// An ExportRequest is the body of POST /admin/export. The response is a ZIP file.
type ExportRequest struct {
	User     string `json:"user"`
	Tenant   string `json:"tenant"`
	Language string `json:"language"` // language of the exported pages; defaults to English
	Silent   bool   `json:"silent"`   // do not notify the user, for cases where the law forbids it
}

// A MarkRequest is the body of POST /admin/mark.
type MarkRequest struct {
	Tenant string `json:"tenant"` // optional if the server has only one tenant
	User   string `json:"user"`
	Mark   string `json:"mark"`
	Reason string `json:"reason"`
}

// MarkResult is the response of POST /admin/mark.
type MarkResult struct {
	Before string `json:"before"`
}

// A KeysRequest is the body of POST /admin/keys.
type KeysRequest struct {
	Tenant  string   `json:"tenant,omitempty"` // optional if the server has only one tenant
	Create  string   `json:"create,omitempty"` // name of the key to create
	Revoke  string   `json:"revoke,omitempty"` // name of the key to revoke
	Scopes  []string `json:"scopes,omitempty"`
	From    []string `json:"from,omitempty"`
	Seconds uint32   `json:"seconds,omitempty"` // how long the key stays valid from now
}

// Keys is the response of POST /admin/keys.
type Keys struct {
	Key  string `json:"key,omitempty"` // the newly created key, returned only once
	Keys []Key  `json:"keys"`
}

// A Key describes a server key.
type Key struct {
	Name    string    `json:"name"`
	Scopes  []string  `json:"scopes"`
	From    []string  `json:"from,omitempty"`
	Created time.Time `json:"created"`
	Until   time.Time `json:"until,omitzero"`
}

// DeadLetters is the response of GET /admin/deadletters.
type DeadLetters struct {
	Total int          `json:"total"`
	Items []DeadLetter `json:"letters"` // up to maxDeadLetters, ordered by sender
}

// A DeadLetter describes an undelivered tell. It omits the payload and the user on whose behalf the tell
// was sent.
type DeadLetter struct {
	From     string    `json:"from"` // "<tenant>/<kind>/<id>"
	To       string    `json:"to"`   // the recipient's entity kind
	Number   uint64    `json:"number"`
	Method   string    `json:"method"`
	Reason   string    `json:"reason"`
	Sent     time.Time `json:"sent"`
	ParkedAt time.Time `json:"parked_at,omitzero"` // omitted if the tell is waiting for a server that supports the method
}

// ReplayResult is the response of POST /admin/deadletters/replay.
type ReplayResult struct {
	Replayed int `json:"replayed"`
}

// An EraseRequest is the body of POST /admin/erase.
type EraseRequest struct {
	Tenant string `json:"tenant"`
	User   string `json:"user"`
}

// EraseResult is the response of POST /admin/erase.
type EraseResult struct {
	User   string    `json:"user"`
	At     time.Time `json:"at"`     // time of erasure, which may predate this request
	Places int       `json:"places"` // number of conversations and names notified of the erasure
}

// A ClusterRequest is the body of POST /admin/cluster/do.
type ClusterRequest struct {
	Do     string `json:"do"`
	Name   string `json:"name,omitempty"`   // node to remove or to make the leader, or the ID of the invitation to revoke
	Listen string `json:"listen,omitempty"` // cluster listen address, used for the first invitation

	Set  uint16   `json:"set,omitempty"`  // ID of the replica set to split
	Onto []string `json:"onto,omitempty"` // names of the learners that form the new set
}

// Values of ClusterRequest.Do.
const (
	ClusterInvite, ClusterCheck, ClusterRemove, ClusterLead = "invite", "check", "remove", "lead"
	ClusterInviteGateway, ClusterRevoke, ClusterSplit       = "invite_gateway", "revoke", "split"
)

// An Invitation is the response to ClusterInvite and ClusterInviteGateway.
type Invitation struct {
	Join string `json:"join"`         // the value of the setting cluster.join
	ID   string `json:"id,omitempty"` // identifies a gateway invitation for ClusterRevoke
}

func changeCluster(a Admin, body []byte) (any, error) {
	var req ClusterRequest
	if err := decodeStrictly(body, &req); err != nil {
		return nil, errInvalidAdminBody.With(`{"do": "lead", "name": "node-b"}`)
	}
	return a.Cluster(req)
}

// A SearchIndex is the response of GET /admin/search and of POST /admin/search/rebuild.
type SearchIndex struct {
	Built    float64 `json:"built"`     // approximate fraction of conversations indexed, from 0 to 1
	BehindMs int64   `json:"behind_ms"` // how long the index has been lagging behind new messages
	Bytes    uint64  `json:"bytes"`     // size on disk
}

// A Clock is the response of GET /admin/clock and of POST /admin/clock/accept.
type Clock struct {
	Time     time.Time `json:"time"`     // the time that the server uses
	Machine  time.Time `json:"machine"`  // the system time
	Followed bool      `json:"followed"` // whether the server follows the system clock
}

// An action is the handler of a path below adminPath.
type action struct {
	verb string
	run  func(body []byte) (any, error)
	by   func(operator string, body []byte) (any, error) // replaces run for actions that need the operator's identity

	console bool // whether the console may call this action
}

func (i *InternalServer) actions() map[string]action {
	a := i.deps.Admin
	return map[string]action{
		adminPath + "backup":      {console: true, verb: fasthttp.MethodPost, run: func(body []byte) (any, error) { return backup(a, body) }},
		adminPath + "files/check": {verb: fasthttp.MethodPost, run: func(body []byte) (any, error) { return checkFiles(a, body) }},
		adminPath + "erase": {verb: fasthttp.MethodPost, by: func(operator string, body []byte) (any, error) {
			var req EraseRequest
			if err := decodeStrictly(body, &req); err != nil || req.Tenant == "" || req.User == "" {
				return nil, errInvalidAdminBody.With(`{"tenant": "name", "user": "id"}`)
			}
			if err := a.Record(OperatorAction{Operator: operator, Tenant: req.Tenant, User: req.User, Action: "user.erase"}); err != nil {
				return nil, err
			}
			return a.Erase(req.Tenant, req.User)
		}},
		adminPath + "mark": {verb: fasthttp.MethodPost, by: func(operator string, body []byte) (any, error) {
			var req MarkRequest
			if err := decodeStrictly(body, &req); err != nil {
				return nil, errInvalidAdminBody.With(`{"user": "ann", "mark": "verified", "reason": "…"}`)
			}
			if err := a.Record(OperatorAction{Operator: operator, Tenant: req.Tenant, User: req.User, Action: "user.mark"}); err != nil {
				return nil, err
			}
			before, err := a.Mark(req)
			return MarkResult{before}, err
		}},
		adminPath + "keys": {verb: fasthttp.MethodPost, by: func(operator string, body []byte) (any, error) {
			var req KeysRequest
			if err := decodeStrictly(body, &req); err != nil {
				return nil, errInvalidAdminBody.With(`{}, {"create": "name", "scopes": ["read"]} or {"revoke": "name"}`)
			}
			return a.Keys(operator, req)
		}},
		adminPath + "deadletters": {console: true, verb: fasthttp.MethodGet, run: func([]byte) (any, error) {
			items, total, err := a.DeadLetters(maxDeadLetters)
			return listDeadLetters(items, total), err
		}},
		adminPath + "deadletters/replay": {console: true, verb: fasthttp.MethodPost, run: func([]byte) (any, error) {
			n, err := a.ReplayDeadLetters()
			return ReplayResult{n}, err
		}},
		adminPath + "export": {verb: fasthttp.MethodPost, by: func(operator string, body []byte) (any, error) { return exportFor(a, operator, body) }},
		adminPath + "token": {
			verb: fasthttp.MethodPost,
			by:   JSONHandler(func(operator string, req TokenRequest) (Token, error) { return a.Token(operator, req) }),
		},
		adminPath + "clock":          {verb: fasthttp.MethodGet, run: func([]byte) (any, error) { return a.Clock(), nil }},
		adminPath + "clock/accept":   {verb: fasthttp.MethodPost, run: func([]byte) (any, error) { return a.AcceptClock() }},
		adminPath + "cluster":        {console: true, verb: fasthttp.MethodGet, run: func([]byte) (any, error) { return a.Cluster(ClusterRequest{}) }},
		adminPath + "cluster/do":     {verb: fasthttp.MethodPost, run: func(body []byte) (any, error) { return changeCluster(a, body) }},
		adminPath + "search":         {verb: fasthttp.MethodGet, run: func([]byte) (any, error) { return a.Search(false) }},
		adminPath + "search/rebuild": {verb: fasthttp.MethodPost, run: func([]byte) (any, error) { return a.Search(true) }},
		adminPath + "tail": {verb: fasthttp.MethodPost, by: func(operator string, body []byte) (any, error) {
			var req TailRequest
			if err := decodeStrictly(body, &req); err != nil || req.Who == "" {
				return nil, errInvalidAdminBody.With(`{"who": "any text", "after": 0}`)
			}
			return a.Tail(operator, req)
		}},
	}
}

// administer runs an action. It requires the media type application/json, which an HTML
// form cannot send.
func (i *InternalServer) administer(ctx *fasthttp.RequestCtx, a action, operator func() string) {
	if ctx.IsPost() && !strings.HasPrefix(string(ctx.Request.Header.ContentType()), "application/json") {
		httpapi.NewProblem(fasthttp.StatusUnsupportedMediaType, httpapi.ErrUnsupportedMediaType.With("application/json")).Write(ctx)
		return
	}
	if verb := string(ctx.Method()); verb != a.verb {
		httpapi.MethodNotAllowed(a.verb, a.verb).Write(ctx)
		return
	}
	if a.by != nil {
		a.run = func(body []byte) (any, error) { return a.by(operator(), body) }
	}
	answer, err := a.run(ctx.PostBody())
	if write, ok := answer.(func(io.Writer) error); ok && err == nil {
		ctx.Response.ImmediateHeaderFlush = true // Otherwise an early failure would look like an unreachable server.
		httpapi.Attachment{Name: "kith.zip", ContentType: "application/zip", Write: write}.Stream(ctx, func(p any) {
			i.deps.Log.Error("stream panicked", "stream", "export", "panic", fmt.Sprintf("%T", p))
		})
		return
	}
	refused, isPublic := entity.AsError(err)
	switch {
	case isPublic:
		httpapi.ProblemOf(refused).Write(ctx)
	case err != nil: // Internal errors are safe to show to the operator.
		httpapi.ProblemOf(errAdminOperationFailed.With(err)).Write(ctx)
	default:
		sendJSON(ctx, page(answer))
	}
}

// exportFor handles POST /admin/export. It returns a function that streams the response.
func exportFor(a Admin, operator string, body []byte) (any, error) {
	var req ExportRequest
	if err := decodeStrictly(body, &req); err != nil || req.Tenant == "" || req.User == "" {
		return nil, errInvalidAdminBody.With(`{"tenant": "name", "user": "id"}`)
	}
	if err := a.Record(OperatorAction{Operator: operator, Tenant: req.Tenant, User: req.User, Action: "user.export", Confidential: req.Silent}); err != nil {
		return nil, err
	}
	who, err := a.Permit(req)
	if err != nil {
		return nil, err
	}
	return func(to io.Writer) error { return a.Export(to, who, req.Language) }, nil
}

// backup handles POST /admin/backup.
func backup(a Admin, body []byte) (any, error) {
	var req BackupRequest
	if err := decodeStrictly(body, &req); err != nil {
		return nil, errInvalidAdminBody.With(`{} or {"dir": "name-of-a-backup"}`)
	}
	began := time.Now()
	dir, copied, err := a.Backup(req.Dir)
	if err != nil {
		return nil, fmt.Errorf("back up: %w", err)
	}
	return BackupResult{Dir: dir, TookMs: time.Since(began).Milliseconds(), Files: copied, KeyReminder: a.KeyReminder()}, nil
}

// checkFiles handles POST /admin/files/check.
func checkFiles(a Admin, body []byte) (any, error) {
	var req FilesCheckRequest
	if err := decodeStrictly(body, &req); err != nil {
		return nil, errInvalidAdminBody.With(`{}, {"delete": true} or {"read": true}`)
	}
	return a.CheckFiles(req)
}

// decodeStrictly decodes a JSON body and rejects unknown fields.
func decodeStrictly(body []byte, into any) error {
	in := json.NewDecoder(bytes.NewReader(body))
	in.DisallowUnknownFields()
	return in.Decode(into)
}

func listDeadLetters(items []entity.DeadLetter, total int) DeadLetters {
	list := DeadLetters{Total: total, Items: []DeadLetter{}}
	for _, l := range items {
		list.Items = append(list.Items, DeadLetter{
			From: l.From.String(), To: l.To.Kind.String(), Number: l.Number, Method: l.Method,
			Reason: l.Reason, Sent: l.Sent.UTC(), ParkedAt: l.ParkedAt.UTC(),
		})
	}
	return list
}

// MaxAdminBytes limits the size of non-streaming responses from the operator endpoints.
const MaxAdminBytes = 4 << 20
