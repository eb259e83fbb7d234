package server

import (
	"encoding/json"

	"kith.example/gateway/httpapi"
)

// appAPILevel tells the Kith app whether it can use this server. Raise it, and requiredApiLevel in web/app, when the
// app can no longer start without a new part of the API.
const appAPILevel = 1

type jsonObject = map[string]any

// mountApp serves the files that the Kith app and the phones' operating systems ask for.
func (n *Node) mountApp(h *httpapi.Server) error {
	if !n.Config.Web {
		return nil
	}
	app := n.Config.App
	routes := []httpapi.Route{jsonRoute("/app.json", jsonObject{"api_level": appAPILevel, "min_version": app.MinVersion})}
	if app.AppleTeamID != "" {
		// See developer.apple.com/documentation/xcode/supporting-associated-domains.
		details := jsonObject{"appIDs": []string{app.AppleTeamID + "." + app.ID}, "components": []jsonObject{{"/": "/"}}}
		routes = append(routes, jsonRoute("/.well-known/apple-app-site-association", jsonObject{"applinks": jsonObject{"details": []jsonObject{details}}}))
	}
	if len(app.AndroidFingerprints) > 0 {
		// See developer.android.com/training/app-links/verify-android-applinks.
		target := jsonObject{"namespace": "android_app", "package_name": app.ID, "sha256_cert_fingerprints": app.AndroidFingerprints}
		statement := jsonObject{"relation": []string{"delegate_permission/common.handle_all_urls"}, "target": target}
		routes = append(routes, jsonRoute("/.well-known/assetlinks.json", []jsonObject{statement}))
	}
	return h.Mount(routes...)
}

func jsonRoute(path string, value any) httpapi.Route {
	return httpapi.Route{Path: path, Name: "page", Serve: func(x *httpapi.Exchange) *httpapi.Problem {
		writeUncachedJSON(x, value)
		return nil
	}}
}

// writeUncachedJSON responds with a value that consists of maps, slices, strings, numbers and booleans.
func writeUncachedJSON(x *httpapi.Exchange, value any) {
	body, _ := json.Marshal(value) // Encoding these types cannot fail.
	x.Ctx.Response.Header.Set("Cache-Control", "no-cache")
	x.Ctx.SetContentType("application/json")
	x.Ctx.SetBody(body)
}
