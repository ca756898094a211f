// Package leaks holds the inputs for tests that an output has no free text from an application.
package leaks

// UnmaskedSecrets holds texts with the credential hunter2, in forms that masking by patterns has missed.
var UnmaskedSecrets = []string{
	"login failed with password hunter2",
	`{"name":"DB_PASSWORD","value":"hunter2"}`,
	"password=two hunter2",
	"DSN=user:hunter2@db:5432/x",
	"POST https://hooks.example.com/services/T1/hunter2 failed",
	"Credentials(admin, hunter2)",
	"PIN=hunter2",
	"mysql -phunter2",
}
