package admin

import (
	"io"
	"net/http"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/api/console"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/openapi"
)

// index is the response body of GET /: the main paths of the APIs.
type index struct {
	Name    string `json:"name"`
	API     string `json:"api"`
	Console string `json:"console,omitempty"`
	Docs    string `json:"docs"`
	OpenAPI string `json:"openapi"`
	Keys    string `json:"keys"`
	V3Keys  string `json:"v3Keys,omitempty"`
	Members string `json:"members"`
	Health  string `json:"health"`
	Version string `json:"version"`
}

// handleIndex sends a browser to a page, and tells other clients the main paths.
func (s *Server) handleIndex(w http.ResponseWriter, r *http.Request) {
	if httpserver.Accepts(r, "text/html") {
		console.Welcome(w, !s.config.NoConsole)
		return
	}
	paths := index{
		Name: "witan", API: "etcd v2", Docs: "/docs/", OpenAPI: "/openapi.yaml",
		Keys: route.Keys, Members: route.Members, Health: "/health", Version: "/version",
	}
	if s.v3() != nil {
		paths.V3Keys = route.V3Keys
	}
	if !s.config.NoConsole {
		paths.Console = console.Path
	}
	w.Header().Add("Vary", "Accept")
	reply.JSON(w, http.StatusOK, paths, "\n")
}

// redirectToDocs responds to /docs. The location is relative, so that it is
// also right below a path of a reverse proxy.
func redirectToDocs(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Location", "docs/")
	w.Header().Set(reply.HeaderContentLength, "0")
	w.WriteHeader(http.StatusFound)
}

// handleDocument serves the OpenAPI document in YAML.
func handleDocument(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set(reply.HeaderContentType, "application/yaml")
	_, _ = io.WriteString(w, openapi.YAML())
}

// handleDocumentJSON serves the OpenAPI document in JSON.
func handleDocumentJSON(w http.ResponseWriter, _ *http.Request) {
	w.Header()[reply.HeaderContentType] = reply.JSONType
	_, _ = io.WriteString(w, openapi.JSON())
}

// handleAppDocument serves the OpenAPI document for applications.
func handleAppDocument(w http.ResponseWriter, _ *http.Request) {
	w.Header()[reply.HeaderContentType] = reply.JSONType
	_, _ = io.WriteString(w, openapi.AppJSON())
}
