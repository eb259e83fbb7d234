package easemob

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/tenancy"
	"kith.example/gateway/httpapi"
)

// A request is one call of an endpoint.
type request struct {
	*Service
	x        *httpapi.Exchange
	tenant   *tenancy.Tenant
	route    route
	segments []string // of the path below /{org}/{app}, not decoded

	authError error // why a request to a public route has no server key
}

// A response is the part of the envelope that a handler provides.
type response struct {
	Action   string `json:"action"`   // defaults to the HTTP method in lower case
	Path     string `json:"path"`     // defaults to the path below /{org}/{app}
	Entities any    `json:"entities"` // defaults to an empty array
	Data     any    `json:"data,omitempty"`
	Count    *int   `json:"count,omitempty"`
	Total    *int   `json:"total,omitempty"`
	Cursor   string `json:"cursor,omitempty"`

	Properties object `json:"properties,omitzero"` // has the cursor of a list of threads
}

type envelope struct {
	*response
	Organization    string              `json:"organization"`
	Application     string              `json:"application"`
	ApplicationName string              `json:"applicationName"`
	URI             string              `json:"uri"`
	Params          map[string][]string `json:"params,omitempty"`
	Timestamp       int64               `json:"timestamp"` // Unix milliseconds
	Duration        int64               `json:"duration"`  // milliseconds
}

// object is a JSON object in a response.
type object = map[string]any

// listResponse returns items as the data of a response, with their count.
func listResponse[T any](items []T) *response {
	count := len(items)
	return &response{Data: append([]T{}, items...), Count: &count}
}

func serve(x *httpapi.Exchange) *httpapi.Problem {
	r := x.Ctx.UserValue(requestKey{}).(*request)
	result, err := r.route.serve(r)
	if err == nil && result != nil {
		if resp, ok := result.(*response); ok {
			result = r.wrap(resp)
		}
		err = x.WriteJSON(result)
	}
	if err != nil {
		return problemOf(err)
	}
	return nil
}

func (r *request) wrap(resp *response) envelope {
	path := "/" + strings.Join(r.segments, "/")
	if resp.Action == "" {
		resp.Action = strings.ToLower(string(r.x.Ctx.Method()))
	}
	if resp.Path == "" {
		resp.Path = path
	}
	if resp.Entities == nil {
		resp.Entities = []any{}
	}
	params := map[string][]string{}
	for name, value := range r.x.Ctx.QueryArgs().All() {
		params[string(name)] = append(params[string(name)], string(value))
	}
	return envelope{
		response: resp, Organization: r.tenant.Org, Application: r.uuid(""), ApplicationName: r.tenant.App, URI: r.baseURL() + path,
		Params: params, Timestamp: r.Now().UnixMilli(), Duration: time.Since(r.x.Ctx.Time()).Milliseconds(),
	}
}

// baseURL returns the public URL of /{org}/{app}.
func (r *request) baseURL() string {
	return strings.TrimSuffix(r.PublicURL(r.tenant.Name), "/") + "/" + r.tenant.Org + "/" + r.tenant.App
}

// uuid returns a stable version 8 UUID for a user, or for the app if user is empty.
func (r *request) uuid(user string) string {
	b := sha256.Sum256([]byte(r.tenant.ClientID + "/" + user))
	b[6] = b[6]&0x0f | 0x80
	b[8] = b[8]&0x3f | 0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:16])
}

// asTenant calls a native method as the tenant. It is safe for concurrent use.
func asTenant[Resp proto.Message](r *request, req proto.Message) (Resp, error) {
	return callWithKey[Resp](r, "", req)
}

// asUser calls a native method on behalf of a user. It is safe for concurrent use.
func asUser[Resp proto.Message](r *request, user string, req proto.Message) (resp Resp, err error) {
	if user == "" {
		return resp, entity.ErrInvalidUserID.With("username")
	}
	return callWithKey[Resp](r, user, req)
}

func callWithKey[Resp proto.Message](r *request, user string, req proto.Message) (resp Resp, err error) {
	reply, p := r.x.CallWithKey(user, req)
	if p != nil {
		return resp, p.Err
	}
	return reply.(Resp), nil
}
