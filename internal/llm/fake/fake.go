// Package fake is an OpenAI-compatible server without a model, for tests, `kith dev` and `kith load
// assistant`. Its answers say that they are not from a model, and are deterministic:
//
//   - If earlier messages have sources, which are lines such as {"source":3,"from":"Ann","text":"…"}, it quotes those that
//     share most words with the question, or else the latest, each followed by its number: [3].
//   - A question with "never stop" gets an endless answer, one with "count to 40" the numbers, one piece for each, and
//     one with "repeat:" what follows.
//   - It calls the tools whose names are in the question. Their arguments are the JSON object after the name, or else the
//     question for each required string. Then it quotes their results.
//   - Texts that share words have similar embeddings.
//   - A text is flagged if it has "flag:" and a category, such as flag:violence.
//   - Asked by internal/service/translate, it repeats the text, and says that this is no translation.
//   - A transcript says how long the recording is.
package fake

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// Model is the name that it lists. It answers to every name.
	Model = "stand-in"

	// maxBodyBytes bounds a request, as OpenAI does for recordings.
	maxBodyBytes = 25 << 20
	// created is the time of everything, in Unix seconds.
	created = 1_700_000_000
)

// A Server is the handler of the API, below any path. Set its fields before it serves.
type Server struct {
	// Pace is the time before each piece of a streamed answer.
	Pace time.Duration
	// Key is the only key that is accepted. If it is empty, none is needed.
	Key string
	// DiscardRequests keeps no requests. Set it in a server that runs for long.
	DiscardRequests bool
	// Script may answer instead of the server, and then returns true. n counts the requests from 0.
	Script func(n int, w http.ResponseWriter, r *http.Request) bool

	mu       sync.Mutex // guards the fields below
	count    int
	open     int
	requests []Request
}

// A Request is what the server has received.
type Request struct {
	Method, Path string // the path with its query
	Header       http.Header
	Body         []byte
}

// String returns all of the request, for a search for what must not have left.
func (r Request) String() string {
	var header strings.Builder
	_ = r.Header.Write(&header) // A Builder cannot fail.
	return r.Method + " " + r.Path + "\r\n" + header.String() + "\r\n" + string(r.Body)
}

// New returns a server that answers at once.
func New() *Server { return &Server{} }

// Requests returns all that the server has received, in order.
func (s *Server) Requests() []Request {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.requests)
}

// Open returns the number of requests that are being answered.
func (s *Server) Open() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.open
}

func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBodyBytes))
	if err != nil {
		refuse(w, http.StatusRequestEntityTooLarge, "The request is too large or incomplete.")
		return
	}
	n := s.enter(r, body)
	defer s.leave()
	r.Body = io.NopCloser(bytes.NewReader(body))
	if s.Script != nil && s.Script(n, w, r) {
		return
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	is := func(method, path string) bool { return r.Method == method && strings.HasSuffix(r.URL.Path, path) }
	switch {
	case s.Key != "" && r.Header.Get("Authorization") != "Bearer "+s.Key:
		refuse(w, http.StatusUnauthorized, "Incorrect API key provided.")
	case is(http.MethodPost, "/chat/completions"):
		s.chat(r.Context(), w, body)
	case is(http.MethodPost, "/embeddings"):
		embed(w, body)
	case is(http.MethodPost, "/moderations"):
		moderate(w, body)
	case is(http.MethodPost, "/audio/transcriptions"):
		transcribe(w, r)
	case is(http.MethodGet, "/models"):
		reply(w, object{"object": "list", "data": []object{{"id": Model, "object": "model", "created": created, "owned_by": "kith"}}})
	default:
		refuse(w, http.StatusNotFound, "Unknown request URL.")
	}
}

func (s *Server) enter(r *http.Request, body []byte) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.DiscardRequests {
		s.requests = append(s.requests, Request{r.Method, r.URL.RequestURI(), r.Header.Clone(), body})
	}
	s.open++
	s.count++
	return s.count - 1
}

func (s *Server) leave() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open--
}

type object = map[string]any

func reply(w http.ResponseWriter, body object) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(body) // The client has left.
}

func refuse(w http.ResponseWriter, status int, message string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	reply(w, object{"error": object{"message": message, "type": "invalid_request_error", "param": nil, "code": nil}})
}
