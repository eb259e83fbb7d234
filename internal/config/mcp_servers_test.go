package config

import "testing"

func TestMCPServers_StoredTenantNamesAssistantAndHasSecretToken(t *testing.T) {
	tenant, _, err := StoredTenant("acme", map[string]string{
		"profile": "standard", "mcp_servers.shop.url": "https://example.com/mcp", "mcp_servers.shop.assistants": "ask",
	}, nil)
	if server := tenant.MCPServers["shop"]; err != nil || !server.Serves("ask") || server.Serves("other") {
		t.Errorf("server = %+v, %v, want one that serves only ask", server, err)
	}
	if !IsSecretSetting("mcp_servers.shop.token") {
		t.Error("the token is not a secret setting")
	}
}

func TestMCPServers_EachNeedsConsent(t *testing.T) {
	tenant, _, err := StoredTenant("acme", map[string]string{
		"profile": "standard", "mcp_servers.one.url": "https://one.example.com/mcp", "mcp_servers.two.url": "https://two.example.com/mcp",
	}, nil)
	if got := (Config{}).WithTenant("acme", tenant).recipientsOf("acme")["assistants"]; err != nil || len(got) != 2 {
		t.Errorf("recipients = %q, %v, want both servers", got, err)
	}
}
