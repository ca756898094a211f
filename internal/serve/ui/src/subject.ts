// What a finding or an incident is about: a group, a broker, a topic or the cluster.
import { href, type Params, param } from "./address";
import type * as api from "./api";
import { utcOffset } from "./preferences";
import { ask } from "./server";
import { named } from "./words";

/** It is about the group if it has no subject. */
interface About {
  group?: string;
  subject?: api.Subject;
}

export const isSameSubject = (a?: api.Subject, b?: api.Subject) => Boolean(a && b && a.kind === b.kind && a.name === b.name);

export const explains = (cause: api.Finding, effect: api.Finding) =>
  cause.kind === effect.explainedBy?.kind && isSameSubject(cause.subject, effect.explainedBy.subject);

export const subjectName = ({ group = "", subject: s }: About) => (s ? [s.kind, s.name && named(s.name)].join(" ").trim() : named(group));

export function subjectHref({ group, subject: s }: About): string {
  if (!s) return href("group", { id: group });
  if (s.kind === "broker") return href("broker", { id: s.name });
  return s.kind === "topic" ? href("topic", { name: s.name }) : href("cluster");
}

/** The inverse of subjectParams. The default is the cluster. */
export function aboutInAddress(): About {
  const kind = ["broker", "topic"].find((name) => param(name) !== undefined);
  if (kind) return { subject: { kind, name: param(kind) } };
  return param("group") === undefined ? { subject: { kind: "cluster" } } : { group: param("group") };
}

/** Returns the parameter that selects the subject in the API, and in the incident view. */
export const subjectParams = ({ group, subject: s }: About): Params => (s ? { [s.kind]: s.name ?? "true" } : { group });

export const diagnose = (subject: api.Subject, detail?: "true") =>
  ask<api.SubjectDiagnosis>("diagnosis", { ...subjectParams({ subject }), detail, utcOffset: utcOffset() });
