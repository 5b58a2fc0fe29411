/** In each update of an entity or group, Terraform's provider sends whether another resource manages its policies. */
export const parametersOfTerraform = (): readonly string[] => ['external_policies'];
