// Package convert builds the responses of the HTTP API from one instance's view. Each function is named after the type of package api
// that it returns. Results share no mutable state with the view.
package convert
