package clients

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"testing"
	"time"
)

// A controller lets the tests in JavaScript use the helpers of the Go tests. Each
// helper is a path below; request and answer are JSON over POST.
type controller struct {
	t      testing.TB
	shared *server

	condition // guards the fields below
	servers   map[string]*server
	links     map[string]*proxy
}

type (
	// controlRequest is a request from a JavaScript test to the controller.
	controlRequest struct {
		Server string    `json:"server"` // empty for the shared server
		Link   string    `json:"link"`
		Names  []string  `json:"names"`
		Tenant string    `json:"tenant"`
		User   string    `json:"user"`
		Device string    `json:"device"`
		Life   float64   `json:"life"` // token lifetime in seconds; 0 means one hour
		How    closeMode `json:"how"`
		On     bool      `json:"on"`
		Seed   uint64    `json:"seed"`
	}
	// controlResponse is the controller's response.
	controlResponse struct {
		Server    string   `json:"server,omitempty"`
		Link      string   `json:"link,omitempty"`
		WebSocket string   `json:"websocket,omitempty"`
		HTTP      string   `json:"http,omitempty"`
		Token     string   `json:"token,omitempty"`
		Users     []string `json:"users,omitempty"`
		Files     []string `json:"files,omitempty"`
	}
)

// control returns the HTTP handler of a new controller.
func control(t testing.TB, s *server) http.Handler {
	t.Helper()
	c := &controller{t: t, shared: s, servers: map[string]*server{}, links: map[string]*proxy{}}
	mux := http.NewServeMux()
	for name, do := range map[string]func(controlRequest) (controlResponse, error){
		"contract": c.contract, "start": c.start, "restart": c.restart, "users": c.users, "token": c.token,
		"link": c.link, "cut": c.cut, "breaking": c.breaking, "refuse": c.refuse, "pause": c.pause,
	} {
		mux.HandleFunc("POST /"+name, func(w http.ResponseWriter, r *http.Request) { handleControl(w, r, do) })
	}
	return mux
}

func handleControl(w http.ResponseWriter, r *http.Request, do func(controlRequest) (controlResponse, error)) {
	var o controlRequest
	d := json.NewDecoder(r.Body)
	d.DisallowUnknownFields()
	err := d.Decode(&o)
	var a controlResponse
	if err == nil {
		a, err = do(o)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if err := json.NewEncoder(w).Encode(a); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

// contract lists the .proto files of the features.
func (c *controller) contract(controlRequest) (controlResponse, error) {
	paths, err := filepath.Glob(filepath.Join(repository, "actors/feature/*/*/*.proto"))
	if err != nil {
		return controlResponse{}, err
	}
	if len(paths) == 0 {
		return controlResponse{}, fmt.Errorf("there is no contract in %s", repository)
	}
	var a controlResponse
	for _, path := range paths {
		file, err := filepath.Rel(repository, path)
		if err != nil {
			return controlResponse{}, err
		}
		a.Files = append(a.Files, filepath.ToSlash(file))
	}
	return a, nil
}

// start starts a separate server for a JavaScript test. The server runs until the Go test ends.
func (c *controller) start(controlRequest) (controlResponse, error) {
	s := start(c.t, c.shared.origins...)
	var name string
	c.change(func() {
		name = fmt.Sprint("server ", len(c.servers))
		c.servers[name] = s
	})
	return controlResponse{Server: name, WebSocket: s.webSocket(s.listen[0]), HTTP: s.url("")}, nil
}

// restart stops a server, with SIGKILL or gracefully, and starts it again. If
// requested, it deletes the store in between.
func (c *controller) restart(o controlRequest) (controlResponse, error) {
	s, err := c.server(o)
	if err != nil {
		return controlResponse{}, err
	}
	end := s.stop
	if o.How == rst {
		end = s.kill
	}
	if err := end(); err != nil {
		return controlResponse{}, err
	}
	if o.On {
		forget(c.t, s)
	}
	return controlResponse{}, s.run()
}

func (c *controller) server(o controlRequest) (s *server, err error) {
	if o.Server == "" {
		return c.shared, nil
	}
	c.read(func() { s = c.servers[o.Server] })
	if s == nil {
		return nil, fmt.Errorf("there is no server %q", o.Server)
	}
	return s, nil
}

// users returns new users.
func (c *controller) users(o controlRequest) (controlResponse, error) {
	var a controlResponse
	for _, p := range c.shared.people(o.Tenant, o.Names...) {
		a.Users = append(a.Users, p.id)
	}
	return a, nil
}

func (c *controller) token(o controlRequest) (controlResponse, error) {
	s, err := c.server(o)
	if err != nil {
		return controlResponse{}, err
	}
	life := time.Hour
	if o.Life > 0 {
		life = time.Duration(o.Life * float64(time.Second))
	}
	return controlResponse{Token: s.tokenFor(c.t, o.Tenant, o.User, o.Device, life)}, nil
}

// link starts a proxy to a server.
func (c *controller) link(o controlRequest) (controlResponse, error) {
	s, err := c.server(o)
	if err != nil {
		return controlResponse{}, err
	}
	l := proxyTo(c.t, s)
	var name string
	c.change(func() {
		name = fmt.Sprint("link ", len(c.links))
		c.links[name] = l
	})
	return controlResponse{Link: name, WebSocket: l.webSocket(), HTTP: s.url("")}, nil
}

func (c *controller) over(o controlRequest, do func(*proxy)) (controlResponse, error) {
	var l *proxy
	c.read(func() { l = c.links[o.Link] })
	if l == nil {
		return controlResponse{}, fmt.Errorf("there is no link %q", o.Link)
	}
	do(l)
	return controlResponse{}, nil
}

func (c *controller) cut(o controlRequest) (controlResponse, error) {
	return c.over(o, func(l *proxy) { l.cut(o.How) })
}

// breaking turns random connection faults on or off for a proxy.
func (c *controller) breaking(o controlRequest) (controlResponse, error) {
	return c.over(o, func(l *proxy) {
		if o.On {
			l.breakEvery(breaking(o.Seed))
		} else {
			l.breakEvery(nil)
		}
	})
}

func (c *controller) refuse(o controlRequest) (controlResponse, error) {
	return c.over(o, func(l *proxy) { l.refuse(o.On) })
}

func (c *controller) pause(o controlRequest) (controlResponse, error) {
	return c.over(o, func(l *proxy) { l.swallow(o.On) })
}
