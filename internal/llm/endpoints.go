package llm

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"mime"
	"mime/multipart"
	"net/textproto"
	"strings"

	"kith.example/actors/entity"
)

const (
	// maxVectorBytes limits the size of an embeddings response, per input text. It allows 8,192 dimensions
	// at 32 bytes each.
	maxVectorBytes = 256 << 10
	// maxVerdictBytes limits the size of a moderation response. OpenAI's responses are about 2 KB.
	maxVerdictBytes = 16 << 10
)

// Models returns the model IDs from GET /models, in the server's order.
func (c *Client) Models(ctx context.Context) (ids []string, err error) {
	var reply struct{ Data []struct{ ID string } }
	if err := c.PostForm(ctx, "/models", nil, &reply); err != nil {
		return nil, err
	}
	for _, model := range reply.Data {
		ids = append(ids, model.ID)
	}
	return ids, nil
}

// An EmbedRequest is the body of POST /embeddings.
type EmbedRequest struct {
	Model      string   `json:"model,omitempty"` // overrides Endpoint.Model, which is usually a chat model
	Texts      []string `json:"input"`
	Dimensions int      `json:"dimensions,omitempty"` // zero means the model's default
}

// Embeddings contains one vector per input text, in input order, and the number of tokens used.
type Embeddings struct {
	Vectors [][]float32
	Tokens  int
}

// Embed returns an embedding for each text in req, using POST /embeddings.
func (c *Client) Embed(ctx context.Context, req EmbedRequest) (Embeddings, error) {
	req.Model = cmp.Or(req.Model, c.model)
	var reply struct {
		Data []struct {
			Index  int       `json:"index"`
			Vector []float32 `json:"embedding"`
		} `json:"data"`
		Usage struct {
			Tokens int `json:"prompt_tokens"`
		} `json:"usage"`
	}
	if err := c.postJSON(ctx, "/embeddings", req, len(req.Texts)*maxVectorBytes, &reply); err != nil {
		return Embeddings{}, err
	}
	e := Embeddings{make([][]float32, len(req.Texts)), min(max(reply.Usage.Tokens, 0), maxTokens)}
	for _, d := range reply.Data {
		if d.Index < 0 || d.Index >= len(e.Vectors) || e.Vectors[d.Index] != nil || len(d.Vector) == 0 {
			return Embeddings{}, malformed("does not contain exactly one embedding per input")
		}
		e.Vectors[d.Index] = d.Vector
	}
	if len(reply.Data) != len(req.Texts) {
		return Embeddings{}, malformed("does not contain exactly one embedding per input")
	}
	return e, nil
}

// A Moderation is a model's classification of a text. Category names are untrusted provider output, so do
// not store or log unrecognized names.
type Moderation struct {
	Flagged    bool
	Categories map[string]bool    // such as "violence" or "self-harm/intent"
	Scores     map[string]float64 // from 0 to 1
}

// A ModerateRequest is the body of POST /moderations.
type ModerateRequest struct {
	Model string `json:"model,omitempty"` // overrides Endpoint.Model
	Text  string `json:"input"`
}

// Moderate classifies a text, using POST /moderations. It fails closed: a response without a verdict
// results in a *ProviderError.
func (c *Client) Moderate(ctx context.Context, req ModerateRequest) (Moderation, error) {
	req.Model = cmp.Or(req.Model, c.model)
	var reply struct {
		Results []struct {
			Flagged    *bool              `json:"flagged"`
			Categories map[string]bool    `json:"categories"`
			Scores     map[string]float64 `json:"category_scores"`
		} `json:"results"`
	}
	if err := c.postJSON(ctx, "/moderations", req, maxVerdictBytes, &reply); err != nil {
		return Moderation{}, err
	}
	if len(reply.Results) != 1 || reply.Results[0].Flagged == nil {
		return Moderation{}, malformed("contains no verdict")
	}
	r := reply.Results[0]
	return Moderation{*r.Flagged, r.Categories, r.Scores}, nil
}

// postJSON posts req as JSON and decodes the response into reply. most is the response size limit in
// bytes.
func (c *Client) postJSON(ctx context.Context, path string, req any, most int, reply any) error {
	body, err := json.Marshal(req)
	if err != nil {
		panic(err) // Unreachable: requests contain only strings and numbers.
	}
	ctx, cancel := context.WithTimeoutCause(ctx, c.limits.FirstToken, ErrSilent)
	defer cancel()
	resp, err := c.post(ctx, path, "application/json", bytes.NewReader(body), len(body))
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	return decode(ctx, resp.Body, most, reply)
}

// Audio is a recording to transcribe.
type Audio struct {
	Data     []byte
	Name     string // a generic name such as "voice.ogg", never the user's; its extension indicates the format
	Type     string // such as "audio/ogg"; may be empty
	Language string // ISO 639-1 code, or empty to detect the language
}

// Transcribe converts speech to text, using POST /audio/transcriptions. If the transcript exceeds
// Limits.Bytes, it returns the truncated text and ErrTooLarge.
func (c *Client) Transcribe(ctx context.Context, audio Audio) (string, error) {
	var frame bytes.Buffer // the multipart form without the audio data
	form := multipart.NewWriter(&frame)
	for _, field := range [][2]string{{"model", c.model}, {"language", audio.Language}, {"response_format", "json"}} {
		if field[1] != "" {
			_ = form.WriteField(field[0], field[1]) // Writing to a bytes.Buffer cannot fail.
		}
	}
	_, _ = form.CreatePart(textproto.MIMEHeader{ // Writing to a bytes.Buffer cannot fail.
		"Content-Disposition": {multipart.FileContentDisposition("file", cmp.Or(audio.Name, "audio"))},
		"Content-Type":        {cmp.Or(mime.FormatMediaType(audio.Type, nil), "application/octet-stream")},
	})
	head := frame.Len()
	_ = form.Close() // Writing to a bytes.Buffer cannot fail.
	body := io.MultiReader(bytes.NewReader(frame.Bytes()[:head]), bytes.NewReader(audio.Data), bytes.NewReader(frame.Bytes()[head:]))

	ctx, cancel := context.WithTimeoutCause(ctx, c.limits.Total, ErrTooLong)
	defer cancel()
	resp, err := c.post(ctx, "/audio/transcriptions", form.FormDataContentType(), body, frame.Len()+len(audio.Data))
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	var reply struct {
		Text *string `json:"text"`
	}
	if err := decode(ctx, resp.Body, c.limits.eventBytes(), &reply); err != nil {
		return "", err
	}
	if reply.Text == nil {
		return "", malformed("contains no transcript")
	}
	text := strings.TrimSpace(*reply.Text)
	if len(text) > c.limits.Bytes {
		return entity.Truncate(text, c.limits.Bytes), ErrTooLarge
	}
	return text, nil
}
