package config

import (
	"fmt"
	"regexp"
	"strings"
)

// Kerberos configures the GSSAPI mechanism. Empty values select the defaults that the settings describe.
type Kerberos struct {
	ServiceName string
	Principal   string
	KeytabFile  string
	TicketCache string
	ConfigFile  string
}

func (k *Kerberos) settings() []setting {
	return []setting{
		{"sasl.kerberos.service-name", text(&k.ServiceName, "NAME"),
			"first component of the servers' Kerberos principals; default: kafka"},
		{"sasl.kerberos.principal", text(&k.Principal, "NAME"),
			"the client's Kerberos principal; default: the first principal in the keytab or ticket cache"},
		{"sasl.kerberos.keytab-file", kerberosPath(&k.KeytabFile), "keytab with the principal's keys, for GSSAPI"},
		{"sasl.kerberos.ticket-cache", kerberosPath(&k.TicketCache), "ticket cache to use if there is no keytab; " +
			"another process must renew it; default: $KRB5CCNAME, or /tmp/krb5cc_UID"},
		{"sasl.kerberos.config-file", filePath(&k.ConfigFile),
			"Kerberos configuration; default: $KRB5_CONFIG, or /etc/krb5.conf"},
	}
}

// fileType matches the prefix of a file in MIT Kerberos (FILE:/path) and in Java (file:///path).
var fileType = regexp.MustCompile(`^(?i:file):(//)?`)

func kerberosPath(target *string) value {
	return parsed(target, fileForm, "", func(s string) (string, bool) { return fileType.ReplaceAllString(s, ""), true })
}

// inherit fills in the unset values of k. A principal and its keytab or ticket cache are inherited only together.
func (k *Kerberos) inherit(from *Kerberos) {
	if k.ServiceName == "" {
		k.ServiceName = from.ServiceName
	}
	if k.ConfigFile == "" {
		k.ConfigFile = from.ConfigFile
	}
	if k.Principal == "" && k.KeytabFile == "" && k.TicketCache == "" {
		k.Principal, k.KeytabFile, k.TicketCache = from.Principal, from.KeytabFile, from.TicketCache
	}
}

// AWS configures IAM authentication to Amazon MSK. The credentials come from the AWS SDK's default chain.
type AWS struct {
	// SignToken makes OAUTHBEARER use a token that is signed with the AWS credentials.
	SignToken       bool
	Profile         string
	RoleARN         string
	RoleSessionName string
	ExternalID      string
	STSRegion       string
}

// settings returns settings that exist only under kafka, because MSK does not expose its controllers.
func (a *AWS) settings() []setting {
	matching := func(target *string, short, want, pattern string) value {
		// The settings are listed several times per reload, and these are rarely set, so compile only on use.
		return checked(target, short, want, func(s string) bool { return s == "" || regexp.MustCompile(pattern).MatchString(s) })
	}
	return []setting{
		{"sasl.aws.sign-token", boolean(&a.SignToken),
			"use AWS IAM with the OAUTHBEARER mechanism; AWS_MSK_IAM does not need this setting"},
		{"sasl.aws.profile", text(&a.Profile, "NAME"),
			"AWS profile for IAM authentication; default: the AWS SDK's default credential chain"},
		{"sasl.aws.role-arn", matching(&a.RoleARN, "ARN", "an ARN such as arn:aws:iam::123456789012:role/NAME", `^arn:\S+$`),
			"IAM role to assume with the AWS credentials"},
		{"sasl.aws.role-session-name",
			matching(&a.RoleSessionName, "SESSION", "2 to 64 letters, digits or any of _+=,.@-", `^[\w+=,.@-]{2,64}$`),
			"session name for any role that is assumed; default: the name in the AWS configuration, or kraftside"},
		{"sasl.aws.external-id", text(&a.ExternalID, "ID"), "external ID that the trust policy of sasl.aws.role-arn requires"},
		{"sasl.aws.sts-region", text(&a.STSRegion, "REGION"),
			"region in which to assume sasl.aws.role-arn; default: the region in the AWS configuration, or the brokers' region"},
	}
}

// UsesIAM reports whether authentication uses AWS IAM, with either of the two mechanisms that MSK offers for it.
func (a *SASL) UsesIAM() bool {
	return a.Mechanism == AWSMSKIAM || a.Mechanism == OAuthBearer && a.AWS.SignToken
}

// validateKerberosAndAWS reports settings that conflict with Kerberos or IAM, or that apply only to them.
func (a *SASL) validateKerberosAndAWS(set func(string) string) error {
	k := &a.Kerberos
	switch {
	case a.Mechanism != GSSAPI && *k != (Kerberos{}):
		return fmt.Errorf("the %s settings apply only if %s is %s", set("kerberos"), set("mechanism"), GSSAPI)
	case !a.UsesIAM() && a.AWS != (AWS{}):
		return fmt.Errorf("the %s settings apply only if %s is %s, or is %s with %s", set("aws"), set("mechanism"),
			AWSMSKIAM, OAuthBearer, set("aws.sign-token"))
	case k.KeytabFile != "" && k.TicketCache != "":
		return fmt.Errorf("%s and %s are both set: use only one", set("kerberos.keytab-file"), set("kerberos.ticket-cache"))
	case a.AWS.ExternalID != "" && a.AWS.RoleARN == "":
		return fmt.Errorf("%s is set but %s is not", set("aws.external-id"), set("aws.role-arn"))
	case a.Mechanism != GSSAPI && !a.UsesIAM():
	case a.Username != "" || a.hasPassword() || a.TokenFile != "" || a.TokenURL != "" || a.Scope != "":
		kind := "AWS IAM"
		if a.Mechanism == GSSAPI {
			kind = "Kerberos"
		}
		return fmt.Errorf("%s selects %s, which has its own credentials: remove the username, password and token settings",
			set("mechanism"), kind)
	}
	return nil
}

// kerberos applies the options of Java's Krb5LoginModule, and librdkafka's sasl.kerberos properties.
func (c *commandConfig) kerberos() {
	c.suggest("sasl.kerberos.service-name", "sasl.kerberos.service.name")
	c.apply("sasl.kerberos.service-name", "sasl.kerberos.service.name", jaasPrefix+"serviceName")
	c.suggest("sasl.kerberos.keytab-file", jaasPrefix+"keyTab", "sasl.kerberos.keytab")
	isTrue := func(option string) bool {
		value, _ := c.take(jaasPrefix + option)
		return strings.EqualFold(value, "true")
	}
	useKeytab, useCache := isTrue("useKeyTab"), isTrue("useTicketCache")
	for _, option := range []string{"storeKey", "doNotPrompt", "refreshKrb5Config", "client"} { // these change nothing here
		c.take(jaasPrefix + option)
	}
	c.apply("sasl.kerberos.principal", jaasPrefix+"principal", "sasl.kerberos.principal")
	switch {
	case c.isSet("sasl.kerberos.keytab-file", "sasl.kerberos.ticket-cache"):
	case useKeytab:
		c.apply("sasl.kerberos.keytab-file", jaasPrefix+"keyTab")
		if !useCache {
			c.set("sasl.kerberos.keytab-file", jaasPrefix+"keyTab", "/etc/krb5.keytab")
		}
	default:
		c.apply("sasl.kerberos.keytab-file", "sasl.kerberos.keytab")
	}
	if useCache && !c.isSet("sasl.kerberos.keytab-file") {
		c.apply("sasl.kerberos.ticket-cache", jaasPrefix+"ticketCache")
	}
}

// callbackHandlers are the properties that name the classes of AWS's aws-msk-iam-auth library.
var callbackHandlers = []string{"sasl.login.callback.handler.class", "sasl.client.callback.handler.class"}

// selectIAMToken enables sasl.aws.sign-token if a callback handler is the OAUTHBEARER handler of aws-msk-iam-auth.
func (c *commandConfig) selectIAMToken() {
	for _, name := range callbackHandlers {
		if strings.HasSuffix(c.properties[name], ".IAMOAuthBearerLoginCallbackHandler") &&
			!c.isSet("sasl.token-file", "sasl.token-url") {
			c.set("sasl.aws.sign-token", name, "true")
		}
	}
}

// iam applies the JAAS options of aws-msk-iam-auth.
func (c *commandConfig) iam() {
	c.take(callbackHandlers...)
	c.apply("sasl.aws.profile", jaasPrefix+"awsProfileName")
	c.apply("sasl.aws.role-arn", jaasPrefix+"awsRoleArn")
	c.apply("sasl.aws.role-session-name", jaasPrefix+"awsRoleSessionName")
	c.apply("sasl.aws.sts-region", jaasPrefix+"awsStsRegion")
	if c.isSet("sasl.aws.role-arn") {
		c.apply("sasl.aws.external-id", jaasPrefix+"awsRoleExternalId")
	}
	if c.properties[jaasPrefix+"awsRoleAccessKeyId"] != "" { // ignoring it would authenticate as someone else
		c.failf("the JAAS option awsRoleAccessKeyId is not supported: put the access key in an AWS profile, or in " +
			"AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	}
}
