package assistants

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/tenancy"
	"kith.example/internal/llm"
	"kith.example/internal/mcpclient"
)

// maxOfferedTools and maxFunctionBytes are OpenAI's limits for the functions of a request and for their names.
const maxOfferedTools, maxFunctionBytes = 128, 64

// notInFunctionName matches what MCP allows in a tool's name, but models' APIs do not.
var notInFunctionName = regexp.MustCompile(`[^A-Za-z0-9_-]`)

// toolServers holds a tenant's MCP servers, by name.
type toolServers struct {
	tenant  string
	configs map[string]mcpclient.Config
	clients map[string]*mcpclient.Client
}

// An offeredTool is a tool that a model can call.
type offeredTool struct {
	mcpclient.Tool
	function string // its name for the model
	tenant   string
	server   string
	config   mcpclient.Config
	client   *mcpclient.Client
}

func (w *Worker) newToolServers(t *tenancy.Tenant, old *toolServers) *toolServers {
	s := &toolServers{tenant: t.Name, configs: w.deps.MCPServers(t), clients: map[string]*mcpclient.Client{}}
	if old != nil && reflect.DeepEqual(old.configs, s.configs) {
		return old
	}
	for name, c := range s.configs {
		s.clients[name] = mcpclient.New(c, w.deps.Pool.Transport(limiter.Party{Tenant: t.Number}, c.InsecurePrivateAddresses))
	}
	return s
}

// offeredTools returns the tools that an assistant can use for a tenant. isComplete is false if a server did not list its own.
func (w *Worker) offeredTools(ctx context.Context, tenant entity.Tenant, a *Assistant) (all []offeredTool, isComplete bool) {
	servers := w.toolServers.Of(w.deps.Tenants.Get(tenant))
	if servers == nil {
		return nil, true
	}
	isComplete = true
	for _, name := range slices.Sorted(maps.Keys(servers.configs)) {
		if !servers.configs[name].Serves(strings.TrimPrefix(a.Item.UserId, entity.AssistantPrefix)) {
			continue
		}
		tools, err := servers.clients[name].Tools(ctx)
		if err != nil && ctx.Err() == nil {
			w.deps.Log.Warn("failed to list the tools of an MCP server", "server", name, "error", err)
			isComplete = false
		}
		for _, t := range tools[:min(len(tools), maxOfferedTools-len(all))] {
			all = append(all, offeredTool{t, functionName(all, t.Name), servers.tenant, name, servers.configs[name], servers.clients[name]})
		}
	}
	return all, isComplete
}

// isStillOffered reports whether the tenant still has the tool's server, with the same settings.
func (w *Worker) isStillOffered(tenant entity.Tenant, t *offeredTool) bool {
	servers := w.toolServers.Of(w.deps.Tenants.Get(tenant))
	return servers != nil && reflect.DeepEqual(servers.configs[t.server], t.config)
}

// functionName returns a valid name for a tool that none of the others has.
func functionName(others []offeredTool, tool string) string {
	const suffixBytes = len("_128")
	base := entity.Truncate(notInFunctionName.ReplaceAllString(tool, "_"), maxFunctionBytes-suffixBytes)
	name := base
	for n := 2; toolNamed(others, name) != nil; n++ {
		name = fmt.Sprint(base, "_", n)
	}
	return name
}

func toolNamed(all []offeredTool, function string) *offeredTool {
	if i := slices.IndexFunc(all, func(t offeredTool) bool { return t.function == function }); i >= 0 {
		return &all[i]
	}
	return nil
}

func (t *offeredTool) offer() llm.Tool {
	return llm.Tool{Type: "function", Function: llm.Function{Name: t.function, Description: t.Description, Parameters: t.Schema}}
}
