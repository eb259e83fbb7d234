package easemob

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/gateway/httpapi"
)

// An apiError is an error in Easemob's terms.
type apiError struct {
	status      int
	kind        string // such as "illegal_argument"
	description string
}

func (e *apiError) Error() string { return e.description }

var (
	errUnauthorized   = newError(401, "unauthorized", "Unable to authenticate (OAuth)")
	errNotFound       = newError(404, "service_resource_not_found", "Service resource not found")
	errNotImplemented = newError(501, "not_implemented", "Kith does not support this endpoint; see /docs/easemob")
)

func newError(status int, kind, format string, args ...any) error {
	return &apiError{status, kind, fmt.Sprintf(format, args...)}
}

func illegalArgument(format string, args ...any) error {
	return newError(400, "illegal_argument", format, args...)
}

// reasonOf returns the reason of a native error, such as "user_not_found", or "" for any other error.
func reasonOf(err error) string {
	var native *entity.Error
	if errors.As(err, &native) {
		return native.Reason
	}
	return ""
}

// problemOf wraps an error for writeError.
func problemOf(err error) *httpapi.Problem {
	var e *apiError
	if errors.As(err, &e) {
		return &httpapi.Problem{Status: e.status, Extra: e}
	}
	return httpapi.ProblemOf(err)
}

// apiErrorOf returns Easemob's closest equivalent of a problem.
func apiErrorOf(p *httpapi.Problem) *apiError {
	if e, ok := p.Extra.(*apiError); ok {
		return e
	}
	status := 400
	kind := "illegal_argument"
	switch code := p.Err.Code; {
	case code == entity.Exhausted, strings.Contains(p.Reason, "quota"), code == entity.TooLarge && p.RetryAfter > 0,
		p.Reason == "too_many_sign_in_attempts", p.Reason == "file_storage_full":
		status = 429
		kind = "resource_limited"
	case p.Status == 401:
		status = 401
		kind = "unauthorized"
	case p.Status == 403, code == entity.Conflict:
		status = 403
		kind = "forbidden_op"
	case code == entity.NotFound:
		status = 404
		kind = "service_resource_not_found"
	case p.Reason == "body_too_large":
		status = 413
	case p.Status == 405, p.Status == 408:
		status = p.Status
	case p.Status == 500:
		status = 500
		kind = "internal_error"
	case p.Status > 501:
		status = p.Status
		kind = "service_unavailable"
	}
	return &apiError{status, kind, p.Err.Msg}
}

func (s *Service) writeError(x *httpapi.Exchange, p *httpapi.Problem) {
	e := apiErrorOf(p)
	body := object{
		"error": e.kind, "error_description": e.description, "exception": e.kind,
		"timestamp": s.Now().UnixMilli(), "duration": time.Since(x.Ctx.Time()).Milliseconds(),
	}
	if p.Reason != "" {
		body["reason"] = p.Reason
	}
	x.Ctx.SetStatusCode(e.status)
	_ = x.WriteJSON(body) // Strings and numbers always marshal.
}
