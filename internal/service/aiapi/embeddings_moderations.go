package aiapi

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"slices"
	"strings"

	"kith/gateway/httpapi"
	"kith/internal/llm"
	"kith/internal/llm/moderation"
)

const (
	// maxEmbedded bounds the texts of one request for embeddings, whose reply has up to 100 KB for each.
	maxEmbedded = 64
	// maxModerated bounds the texts of one request for verdicts. Each may be a request to a remote reviewer.
	maxModerated = 32
)

// Embeddings answers /v1/embeddings with the assistant's model for that.
func (api *API) Embeddings(ctx context.Context, q *httpapi.AIRequest) (_ any, err error) {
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
		return nil, invalid("model", "this assistant has no model for embeddings; the operator can give it one with embedding_model")
	case len(req.Input) == 0 || len(req.Input) > maxEmbedded || slices.Contains(req.Input, ""):
		return nil, invalid("input", "there must be from 1 to %d texts, and none of them empty", maxEmbedded)
	case req.Format != "" && req.Format != "float" && req.Format != "base64":
		return nil, invalid("encoding_format", "the format must be float or base64")
	case req.Dimensions < 0:
		return nil, invalid("dimensions", "the number of dimensions must not be negative")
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
			raw, _ := binary.Append(nil, binary.LittleEndian, vector) // Numbers have a fixed size.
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

// categories are those that every verdict of the OpenAI API has.
var categories = strings.Fields("harassment harassment/threatening hate hate/threatening illicit illicit/violent " +
	"self-harm self-harm/instructions self-harm/intent sexual sexual/minors violence violence/graphic")

// Moderations answers /v1/moderations with the verdicts that questions with these texts would get. It counts as a
// question: the texts may leave for a remote reviewer, and nobody is to try out the rules without a limit.
func (api *API) Moderations(ctx context.Context, q *httpapi.AIRequest) (_ any, err error) {
	var req struct {
		Model string `json:"model"`
		Input texts  `json:"input"`
	}
	if err := decode(q.Body, &req); err != nil {
		return nil, err
	}
	if len(req.Input) == 0 || len(req.Input) > maxModerated {
		return nil, invalid("input", "there must be from 1 to %d texts", maxModerated)
	}
	a, err := api.assistant(q, req.Model)
	if err != nil { // All have the same reviewer, and tools name a model of OpenAI or none.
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

// moderationResult spells a verdict. A category of the tenant's own is added to the usual ones. Rules have no scores, so these are 0 or 1.
func moderationResult(v moderation.Verdict) object {
	flags, scores, types := object{}, object{}, object{}
	set := func(category string, is bool, score int) {
		flags[category], scores[category], types[category] = is, score, []string{"text"}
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
