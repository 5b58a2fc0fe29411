export const identityRoutes = [] as const;
