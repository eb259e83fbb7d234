package gifs

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"kith.example/actors/limiter"
	"kith.example/internal/outbound"
)

const (
	// pageSize is the number of results that a search asks for.
	pageSize = 24
	// maxPageBytes limits the provider's reply to a search.
	maxPageBytes = 1 << 20
	// maxGIFBytes limits a download. The web client plays GIFs of up to this size in a chat.
	maxGIFBytes = 5_000_000
	// requestTimeout limits a request to the provider, including its body.
	requestTimeout = 10 * time.Second
)

// A page is the provider's reply to a search.
type page struct {
	Results []result `json:"results"`
	Next    string   `json:"next"` // the position of the next page; empty on the last one
}

type result struct {
	Title       string               `json:"title"`
	Description string               `json:"content_description"`
	Formats     map[string]rendition `json:"media_formats"`
}

// A rendition is one size of a GIF.
type rendition struct {
	URL   string `json:"url"`
	Dims  [2]int `json:"dims"` // the width and height, in pixels
	Bytes int    `json:"size"`
}

// pick returns the first of the named renditions that the server would download.
func (r result) pick(names ...string) (rendition, bool) {
	for _, name := range names {
		if f := r.Formats[name]; f.URL != "" && f.Bytes <= maxGIFBytes {
			return f, true
		}
	}
	return rendition{}, false
}

// fetchPage searches for query, or lists popular GIFs if it is empty.
func (s *Service) fetchPage(party limiter.Party, query, position string) (page, error) {
	params := url.Values{
		"key":           {s.Key},
		"limit":         {strconv.Itoa(pageSize)},
		"media_filter":  {"gif,mediumgif,tinygif"},
		"contentfilter": {cmp.Or(s.ContentFilter, "high")},
	}
	endpoint := "featured"
	if query != "" {
		endpoint = "search"
		params.Set("q", query)
	}
	if position != "" {
		params.Set("pos", position)
	}
	var p page
	body, err := s.get(party, s.base.JoinPath(endpoint).String()+"?"+params.Encode(), maxPageBytes)
	if err == nil && json.Unmarshal(body, &p) != nil {
		err = errors.New("the reply is not a list of GIFs") // The decoder's error could quote the query.
	}
	return p, err
}

func (s *Service) fetchGIF(party limiter.Party, address string) ([]byte, error) {
	body, err := s.get(party, address, maxGIFBytes)
	if err == nil && !bytes.HasPrefix(body, []byte("GIF8")) {
		return nil, errors.New("the file is not a GIF")
	}
	return body, err
}

// get returns a response's body. Its errors are safe to log. Only the configured host may have a private address.
func (s *Service) get(party limiter.Party, address string, maxBytes int64) ([]byte, error) {
	ctx, cancel := context.WithTimeout(s.ctx, requestTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, errors.New("the URL is malformed")
	}
	req.Header.Set("User-Agent", "Kith")
	resp, err := s.Pool.Transport(party, req.URL.Host == s.base.Host).RoundTrip(req)
	if err != nil {
		_, err = outbound.Classify(err)
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the status is %d", resp.StatusCode)
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxBytes+1))
	if err != nil {
		_, err = outbound.Classify(err)
		return nil, err
	}
	if int64(len(body)) > maxBytes {
		return nil, fmt.Errorf("the reply has more than %d bytes", maxBytes)
	}
	return body, nil
}
