package config

import (
	"maps"
	"slices"

	"kith.example/internal/mcpclient"
)

func (c Config) checkMCPServers(k *checker, tenant string) {
	key := "tenants." + tenant + ".mcp_servers"
	servers := c.Tenants[tenant].MCPServers
	if len(servers) > mcpclient.MaxServers {
		k.refuse("%s has %d servers; the limit is %d", key, len(servers), mcpclient.MaxServers)
	}
	for _, name := range slices.Sorted(maps.Keys(servers)) {
		k.lines(key+"."+name+".", servers[name].Validate(name))
		for _, assistant := range servers[name].Assistants {
			// A stored tenant is checked without the assistants, because the operator can remove one at any time.
			if a, ok := c.Assistants[assistant]; c.Assistants != nil && (!ok || !a.Serves(tenant)) {
				k.refuse("%s.%s.assistants contains %s, which is not one of the tenant's assistants", key, name, quote(assistant))
			}
		}
	}
}
