// Package api implements the admin API under /api/v1, which the web console, the admin commands and users' scripts call to
// inspect and manage a server. openapi.yaml describes the API, and a test checks that the two agree. Start reading at API.routes.
//
// The routes are grouped into areas, each a type of its own in areas.go. config.go lists their dependencies.
//
// The JSON types that other packages read are in admin/apitypes. Durations are whole milliseconds.
package api
