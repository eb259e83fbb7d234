// Package aiapi serves Kith's assistants through the OpenAI API: /v1/chat/completions, /v1/models,
// /v1/embeddings and /v1/moderations. Package httpapi authenticates and rate limits the requests.
//
// A request runs through the same assistants.Pipeline as a question in a conversation. The user's
// entity admits and records it (admission.go), and both question and answer are moderated
// (chat.go). No message is stored. The model sees Kith's data only if the request enables Kith's
// tools, which read through Assistants.Read within the user's grants (tools.go).
// The user's token can read all of their chats, but giving the tools that access would send those
// chats to the provider without consent.
//
// An answer lasts only as long as its request and is never retried, because the protocol cannot
// resume a response.
//
// Questions and answers are never logged.
package aiapi

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/internal/service/assistants"
)

// An API serves the OpenAI-compatible API. All exported fields are required.
type API struct {
	Worker  *assistants.Worker
	Limiter *limiter.Limiter
	Now     func() time.Time
	Log     *slog.Logger

	requests *limiter.Pool // in progress; set by Mount
}

type object = map[string]any

var errNoModel = &apiError{
	Status: http.StatusNotFound, Code: "model_not_found", Param: "model",
	Err: errAIModelNotFound,
}

// serveModels handles GET /v1/models, which lists the tenant's assistants. If q.Model is set, it returns only
// that assistant.
func (api *API) serveModels(_ context.Context, q *apiRequest) (any, error) {
	if q.Model != "" {
		a, err := api.assistant(q, q.Model)
		if err != nil {
			return nil, err
		}
		return model(a.Item), nil
	}
	list, err := assistants.Call[*pb.ListAssistantsResponse](q.Call, &pb.ListAssistantsRequest{})
	all := []object{}
	for _, item := range list.GetAssistants() {
		all = append(all, model(item))
	}
	return object{"object": "list", "data": all}, err
}

// model formats an assistant as an OpenAI model object. The creation time is not tracked, so it is always
// 0.
func model(item *pb.AssistantItem) object {
	return object{"id": nameOf(item), "object": "model", "created": 0, "owned_by": item.Provider, "name": item.Name, "description": item.About}
}

func nameOf(item *pb.AssistantItem) string {
	return strings.TrimPrefix(item.UserId, entity.AssistantPrefix)
}

func (api *API) assistant(q *apiRequest, name string) (*assistants.Assistant, error) {
	if a := api.Worker.Assistant(q.Caller.Tenant, name); a != nil {
		return a, nil
	}
	return nil, errNoModel
}

func (api *API) firstAssistant(q *apiRequest) (*assistants.Assistant, error) {
	list, err := assistants.Call[*pb.ListAssistantsResponse](q.Call, &pb.ListAssistantsRequest{})
	switch {
	case err != nil:
		return nil, err
	case len(list.Assistants) == 0:
		return nil, errNoModel
	}
	return api.assistant(q, list.Assistants[0].UserId)
}

func encode(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err) // Unreachable: v contains only strings and numbers.
	}
	return b
}
