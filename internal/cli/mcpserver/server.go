// Package mcpserver offers kraftside's queries as read-only tools of the Model Context Protocol. Each tool runs a command line, so
// an assistant gets the same answer as its user.
package mcpserver

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/kraftside/kraftside/internal/cli"
)

// Server serves the tools.
type Server struct {
	Version string
	// Flags select the source. If there are Targets, each call also chooses one of them.
	Flags, Targets []string
	// ExplainFlags name the application's pods and files that the user offers to explain and evidence, and say whether they may quote them.
	ExplainFlags []string
	// Run executes a command line with the given standard input.
	Run func(ctx context.Context, args []string, input string) Result

	running chan struct{}
}

// maxRunning limits the concurrent calls, because without a sidecar each of them reads the cluster.
const maxRunning = 2

// Serve handles requests on standard input until it ends.
func (s *Server) Serve(ctx context.Context) error {
	s.running = make(chan struct{}, maxRunning)
	server := mcp.NewServer(&mcp.Implementation{Name: "kraftside", Version: s.Version}, &mcp.ServerOptions{
		Instructions: "kraftside diagnoses Apache Kafka brokers, topics and consumer groups, and never changes a cluster. Start with evidence. " +
			`Keep qualifiers such as "likely" and "not checked" when you relay a result. ` + untrusted,
	})
	s.addTools(server)
	return server.Run(ctx, &mcp.StdioTransport{})
}

// call is a command line without its source.
type call struct {
	target string
	args   []string
	// operand is the argument after all flags, or "".
	operand string
	input   string
	// spansTargets is set if the command accepts several targets.
	spansTargets bool
	// isOldestFirst is set if the lists of the result end with their most important entries.
	isOldestFirst bool
}

// with adds a flag for each value that is not empty. A value is joined to its flag, so it cannot become another flag.
func (c call) with(flag string, values ...string) call {
	for _, value := range values {
		if value != "" {
			c.args = append(c.args, "--"+flag+"="+value)
		}
	}
	return c
}

func addTool[In any](s *Server, to *mcp.Server, name, description string, build func(In) call) {
	if s.Targets != nil {
		description += " The targets are: " + strings.Join(s.Targets, ", ") + "."
	}
	tool := &mcp.Tool{Name: name, Description: description, Annotations: &mcp.ToolAnnotations{ReadOnlyHint: true}}
	mcp.AddTool(to, tool, func(ctx context.Context, _ *mcp.CallToolRequest, in In) (*mcp.CallToolResult, any, error) {
		result, err := s.run(ctx, build(in))
		return result, nil, err
	})
}

func (s *Server) run(ctx context.Context, c call) (*mcp.CallToolResult, error) {
	switch {
	case slices.Contains(s.Targets, c.target):
		c = c.with("target", c.target)
	case c.target == "" && (len(s.Targets) < 2 || c.args[0] == "status" || c.spansTargets):
		c = c.with("target", s.Targets...)
	case s.Targets == nil:
		return nil, fmt.Errorf("omit the target %.80q, because this server has only one cluster", c.target)
	default:
		return nil, fmt.Errorf("target must be one of %s", strings.Join(s.Targets, ", "))
	}
	select {
	case s.running <- struct{}{}:
		defer func() { <-s.running }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	c.args = append(c.args, s.Flags...)
	if c.operand != "" {
		c.args = append(c.args, "--", c.operand) // so that it cannot become a flag
	}
	result := s.Run(ctx, c.args, c.input)
	response := &mcp.CallToolResult{
		Content: []mcp.Content{&mcp.TextContent{Text: result.framed()}},
		IsError: !slices.Contains([]cli.Code{cli.OK, cli.Found, cli.Incomplete}, result.Code),
	}
	if result.Value == nil {
		return response, nil
	}
	var err error
	response.StructuredContent, err = result.structured(c.isOldestFirst)
	return response, err
}
