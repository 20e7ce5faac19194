/** The provider token of what `ConclaveModule` declares. The deploy check finds it from another copy of the SDK. */
export const registrationToken = Symbol.for('@conclave/client/nest/registration');
