package aiapi

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"slices"
	"strings"

	"kith.example/internal/llm"
	"kith.example/internal/llm/moderation"
)

const (
	// maxEmbedded limits the inputs per embeddings request. Each input adds up to 100 KB to the response.
	maxEmbedded = 64
	// maxModerated limits the inputs per moderation request. Each input can require a call to a remote
	// reviewer.
	maxModerated = 32
)

// serveEmbeddings handles POST /v1/embeddings, using the assistant's embedding_model.
func (api *API) serveEmbeddings(ctx context.Context, q *apiRequest) (_ any, err error) {
	var req struct {
		Model      string `json:"model"`
		Input      texts  `json:"input"`
		Format     string `json:"encoding_format"`
		Dimensions int    `json:"dimensions"`
	}
	if err := decode(q.Body, &req); err != nil {
		return nil, err
	}
	a, err := api.assistant(q, req.Model)
	switch {
	case err != nil:
		return nil, err
	case a.EmbeddingModel == "":
		return nil, invalid("model", "this assistant does not support embeddings; the operator can enable them by setting embedding_model")
	case len(req.Input) == 0 || len(req.Input) > maxEmbedded || slices.Contains(req.Input, ""):
		return nil, invalid("input", "input must contain 1 to %d non-empty strings", maxEmbedded)
	case req.Format != "" && req.Format != "float" && req.Format != "base64":
		return nil, invalid("encoding_format", "encoding_format must be float or base64")
	case req.Dimensions < 0:
		return nil, invalid("dimensions", "dimensions must not be negative")
	}
	ctx, u, err := api.admit(ctx, q, a, false)
	if err != nil {
		return nil, err
	}
	defer func() { err = u.complete(err) }()
	e, err := u.embed(ctx, llm.EmbedRequest{Model: a.EmbeddingModel, Texts: req.Input, Dimensions: req.Dimensions})
	if err != nil {
		return nil, err
	}
	var data []object
	for i, vector := range e.Vectors {
		var embedding any = vector
		if req.Format == "base64" {
			raw, _ := binary.Append(nil, binary.LittleEndian, vector) // Cannot fail for []float32.
			embedding = base64.StdEncoding.EncodeToString(raw)
		}
		data = append(data, object{"object": "embedding", "index": i, "embedding": embedding})
	}
	return object{"object": "list", "model": nameOf(a.Item), "data": data, "usage": object{"prompt_tokens": e.Tokens, "total_tokens": e.Tokens}}, nil
}

func (a *admittedRequest) embed(ctx context.Context, req llm.EmbedRequest) (e llm.Embeddings, _ error) {
	all := strings.Join(req.Texts, "\n")
	if err := a.review(ctx, all); err != nil {
		return e, err
	}
	leave, err := a.acquire(ctx)
	if err != nil {
		return e, err
	}
	defer leave()
	if err := a.recordDisclosure([]llm.Message{{Content: all}}); err != nil {
		return e, err
	}
	e, err = a.Assistant.Client.Embed(ctx, req)
	a.Outcome.PromptTokens = uint32(e.Tokens)
	return e, err
}

// categories lists the categories that appear in every OpenAI moderation result.
var categories = strings.Fields("harassment harassment/threatening hate hate/threatening illicit illicit/violent " +
	"self-harm self-harm/instructions self-harm/intent sexual sexual/minors violence violence/graphic")

// serveModerations handles POST /v1/moderations by moderating each input as if it were a question. The request
// requires consent because the inputs can be sent to a remote reviewer, and it counts toward the question
// quota so that users cannot probe the rules indefinitely.
func (api *API) serveModerations(ctx context.Context, q *apiRequest) (_ any, err error) {
	var req struct {
		Model string `json:"model"`
		Input texts  `json:"input"`
	}
	if err := decode(q.Body, &req); err != nil {
		return nil, err
	}
	if len(req.Input) == 0 || len(req.Input) > maxModerated {
		return nil, invalid("input", "input must contain 1 to %d strings", maxModerated)
	}
	a, err := api.assistant(q, req.Model)
	if err != nil { // Clients often send an OpenAI model name or none. Any assistant works, because they share a reviewer.
		if a, err = api.firstAssistant(q); err != nil {
			return nil, err
		}
	}
	ctx, u, err := api.admit(ctx, q, a, false)
	if err != nil {
		return nil, err
	}
	defer func() { err = u.complete(err) }()
	var results []object
	for _, text := range req.Input {
		v, err := u.Reviewer.Question(ctx, text, u.Strict)
		if err != nil {
			return nil, err
		}
		results = append(results, moderationResult(v))
	}
	return object{"id": "modr-" + rand.Text(), "model": nameOf(a.Item), "results": results}, nil
}

// moderationResult formats v as an OpenAI moderation result, adding the tenant's custom category if one
// matched. Scores are always 0 or 1, because rules do not produce probabilities.
func moderationResult(v moderation.Verdict) object {
	flags := object{}
	scores := object{}
	types := object{}
	set := func(category string, is bool, score int) {
		flags[category] = is
		scores[category] = score
		types[category] = []string{"text"}
	}
	for _, c := range categories {
		set(c, false, 0)
	}
	if v.Blocked && v.Category != moderation.SelfHarm {
		set(v.Category, true, 1)
	}
	if v.SelfHarm {
		set("self-harm", true, 1)
	}
	return object{"flagged": v.Blocked || v.SelfHarm, "categories": flags, "category_scores": scores, "category_applied_input_types": types}
}
