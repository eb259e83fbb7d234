package httpapi

import (
	"bytes"
	"strconv"
	"strings"

	"github.com/valyala/fasthttp"

	"kith.example/gateway/wire"
)

// mediaType is a supported media type.
type mediaType struct {
	name    string // the Content-Type of responses
	payload wire.Payload
}

var (
	jsonMedia  = &mediaType{"application/json", wire.JSONPayload}
	protoMedia = &mediaType{"application/protobuf", wire.ProtoPayload}
)

// mediaByName maps each supported Content-Type to its media type.
var mediaByName = map[string]*mediaType{
	"application/json":       jsonMedia,
	"application/protobuf":   protoMedia,
	"application/x-protobuf": protoMedia,
}

// mediaNames lists the types for error messages.
const mediaNames = "application/json or application/protobuf"

// negotiate returns the media types of the request and the response. Content-Type may be omitted only if
// the body is empty, and then defaults to JSON.
func negotiate(h *fasthttp.RequestHeader, bodyBytes int) (in, out *mediaType, p *Problem) {
	if coding := h.Peek(fasthttp.HeaderContentEncoding); len(coding) > 0 && !bytes.EqualFold(coding, []byte("identity")) {
		return nil, nil, NewProblem(fasthttp.StatusUnsupportedMediaType, errUnsupportedContentEncoding)
	}
	name, charset := parseMedia(string(h.ContentType()))
	in = mediaByName[name]
	switch {
	case name == "" && bodyBytes == 0:
		in = jsonMedia
	case in == nil:
		return nil, nil, NewProblem(fasthttp.StatusUnsupportedMediaType, ErrUnsupportedMediaType.With(mediaNames))
	case charset != "" && charset != "utf-8":
		return nil, nil, NewProblem(fasthttp.StatusUnsupportedMediaType, errUnsupportedCharset)
	}
	out = accepted(string(h.Peek(fasthttp.HeaderAccept)), in)
	if out == nil {
		return nil, nil, NewProblem(fasthttp.StatusNotAcceptable, errNotAcceptable.With(mediaNames))
	}
	return in, out, nil
}

// parseMedia splits a Content-Type into its type and its charset, in lower case.
func parseMedia(field string) (name, charset string) {
	name, parameters, _ := strings.Cut(field, ";")
	for parameter := range strings.SplitSeq(parameters, ";") {
		key, value, _ := strings.Cut(parameter, "=")
		if strings.EqualFold(strings.TrimSpace(key), "charset") {
			charset = strings.ToLower(strings.Trim(value, ` "`))
		}
	}
	return strings.ToLower(strings.TrimSpace(name)), charset
}

// accepted returns the supported type that the Accept header ranks highest, or nil if there is none. Ties
// go to the request's own type.
func accepted(accept string, in *mediaType) *mediaType {
	if strings.TrimSpace(accept) == "" {
		return in
	}
	var best *mediaType
	var most float64
	for item := range strings.SplitSeq(accept, ",") {
		name, parameters, _ := strings.Cut(item, ";")
		m := mediaByName[strings.ToLower(strings.TrimSpace(name))]
		name = strings.TrimSpace(name)
		if name == "*/*" || name == "application/*" {
			m = in
		}
		if q := Quality(parameters); m != nil && (q > most || q == most && q > 0 && m == in) {
			best = m
			most = q
		}
	}
	return best
}

// Quality returns the q-value in the parameters of an Accept item. The default is 1.
func Quality(parameters string) float64 {
	for parameter := range strings.SplitSeq(parameters, ";") {
		key, value, _ := strings.Cut(parameter, "=")
		if !strings.EqualFold(strings.TrimSpace(key), "q") {
			continue
		}
		q, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
		if err != nil || !(q >= 0 && q <= 1) {
			return 0
		}
		return q
	}
	return 1
}
