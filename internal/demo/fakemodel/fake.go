// Package fakemodel implements an OpenAI-compatible server without a model, for tests, `kith dev` and `kith
// load assistant`. Its responses are deterministic, and identify themselves as fake:
//
//   - If the prompt contains sources, which are lines such as {"source":3,"from":"Ann","text":"…"}, the
//     answer cites the sources that share the most words with the question, as in [3]. If none match, it
//     cites the most recent sources.
//   - A question that contains "never stop" produces an endless answer. "count to 40" produces one number
//     per chunk, and "repeat:" echoes the rest of the question.
//   - If the question names a tool, the server calls the tool and then quotes the result. A JSON object
//     after the name supplies the arguments. Without one, each required string argument is set to the
//     question.
//   - Texts that share words have similar embeddings.
//   - Moderation flags a text that contains "flag:" followed by a category, such as flag:violence.
//   - A translation request from internal/service/translate returns the original text with a disclaimer.
//   - A transcript states the size of the recording.
package fakemodel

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
	// Model is the model name listed by GET /models. Requests can use any name.
	Model = "stand-in"

	// maxBodyBytes limits the request body. It matches OpenAI's limit for audio uploads.
	maxBodyBytes = 25 << 20
	// created is the fixed timestamp used in all responses, in Unix seconds.
	created = 1_700_000_000
)

// A Server is an http.Handler that serves the fake API under any path prefix. Set its fields before the
// first request.
type Server struct {
	// Pace is the delay before each chunk of a streaming response.
	Pace time.Duration
	// Key is the required API key. If it is empty, requests are not authenticated.
	Key string
	// Gemini makes the server treat tool calls as Gemini 3 does. It signs the first call of an answer, and requires that
	// signature back. It streams each call whole, with the index 0.
	Gemini bool
	// DiscardRequests disables request recording. Set it on long-running servers to limit memory use.
	DiscardRequests bool
	// Script, if set, is called first for each request, and returns true if it handled the request. n is
	// the zero-based request number.
	Script func(n int, w http.ResponseWriter, r *http.Request) bool

	mu       sync.Mutex // guards the fields below
	count    int
	open     int
	requests []Request
}

// A Request is an HTTP request that the server recorded.
type Request struct {
	Method, Path string // Path includes the query string
	Header       http.Header
	Body         []byte
}

// String returns the request line, headers and body, so that tests can search them for leaked data.
func (r Request) String() string {
	var header strings.Builder
	_ = r.Header.Write(&header) // A Builder cannot fail.
	return r.Method + " " + r.Path + "\r\n" + header.String() + "\r\n" + string(r.Body)
}

// New returns a server that responds without delay and requires no API key.
func New() *Server { return &Server{} }

// Requests returns the recorded requests, oldest first.
func (s *Server) Requests() []Request {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.requests)
}

// Open returns the number of requests in progress.
func (s *Server) Open() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.open
}

// ServeHTTP records the request and routes it by its path suffix.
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
	_ = json.NewEncoder(w).Encode(body) // Fails only if the client disconnected.
}

func refuse(w http.ResponseWriter, status int, message string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	reply(w, object{"error": object{"message": message, "type": "invalid_request_error", "param": nil, "code": nil}})
}
